using Swarm.Api.Client;
using Swarm.Chaos.Yaml;

namespace Swarm.Chaos.Probes;

/// <summary>Runs a command, whose exit status is the answer.</summary>
internal sealed class CommandQuestion(RunCommand run, ProbeSpec spec) : IQuestion
{
    public static string Failure(int status, string output) => $"exit status {status}{LastLine(output)}";

    public static List<ProbeSpec> Read(YamlMap map, CallReader calls)
    {
        var command = calls.Command(map);
        var name = command.In is { } service ? $"{command} in {service}" : $"{command}";
        return [ProbeLimits.Process.Read(map, name) with { Command = command, Expect = map.TextOrNull("expect") }];
    }

    public async Task<string?> AskAsync(CancellationToken cancellation)
    {
        try
        {
            var (status, output) = await run(spec.Command!, cancellation);
            if (status != 0)
            {
                return Failure(status, output);
            }

            // Tools such as redis-cli exit with 0 after an error, so this is not known to be a wrong answer.
            return spec.Lack(output) is { } lack ? $"{lack} ({Failure(status, output)})" : null;
        }
        catch (Exception e) when (e is EngineClientException or EngineUnreachableException or IOException or System.Text.Json.JsonException)
        {
            return e.Message;
        }
    }

    private static string LastLine(string output) =>
        output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).LastOrDefault() is { } line
            ? ": " + line
            : "";
}
