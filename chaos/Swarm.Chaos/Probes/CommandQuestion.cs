using Swarm.Api.Client;

namespace Swarm.Chaos.Probes;

/// <summary>Runs a command, whose exit status is the answer.</summary>
internal sealed class CommandQuestion(RunCommand run, ProbeSpec spec) : IQuestion
{
    public static string Failure(int status, string output) => $"exit status {status}{LastLine(output)}";

    public async Task<string?> AskAsync(CancellationToken cancellation)
    {
        try
        {
            var (status, output) = await run(spec.Command!, cancellation);
            return status == 0 ? spec.Lack(output) : Failure(status, output);
        }
        catch (Exception e) when (e is EngineClientException or EngineUnreachableException or IOException)
        {
            return e.Message;
        }
    }

    private static string LastLine(string output) =>
        output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).LastOrDefault() is { } line
            ? ": " + line
            : "";
}
