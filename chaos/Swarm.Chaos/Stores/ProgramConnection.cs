using System.Diagnostics;
using System.Text;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Stacks;
using Swarm.Linux;

namespace Swarm.Chaos.Stores;

/// <summary>Writes each operation as a line to a program, which answers with a line.</summary>
internal sealed class ProgramConnection(Process program) : IStoreConnection
{
    private readonly Task<string> _errors = ProgramCall.ReadEndAsync(
        program.StandardError,
        ContainerCalls.MaxOutput,
        CancellationToken.None
    );
    private readonly char[] _buffer = new char[4096];

    public async Task<StoreAnswer> AskAsync(StoreRequest request, CancellationToken cancellation)
    {
        if (!await TryWriteAsync(request.Line, cancellation) || await ReadAsync(cancellation) is not { } line)
        {
            await program.WaitForExitAsync(cancellation);
            throw new IOException(
                "the program ended with " + CommandQuestion.Failure(program.ExitCode, await _errors.WaitAsync(cancellation))
            );
        }

        // After a stray line, each answer would be taken for that of the next operation.
        if (line.Contains('\n', StringComparison.Ordinal))
        {
            throw new IOException($"the program answered '{request.Verb}' with several lines: write other output to the standard error");
        }

        var words = line.Split(' ', 2);
        var outcome = words[0] switch
        {
            "ok" => Outcome.Ok,
            "fail" => Outcome.Failed,
            "unknown" => Outcome.Unknown,
            _ => throw new IOException($"the program's answer to '{request.Verb}' does not begin with ok, fail or unknown: {line}"),
        };
        return new StoreAnswer(outcome, words.ElementAtOrDefault(1) ?? "");
    }

    public void Dispose()
    {
        program.Kill(entireProcessTree: true);
        program.StandardInput.BaseStream.Dispose();
        program.StandardOutput.Dispose();
        program.Dispose();
    }

    /// <summary>Returns false if the program has ended. Its own last words then say more than "broken pipe".</summary>
    private async Task<bool> TryWriteAsync(string line, CancellationToken cancellation)
    {
        try
        {
            await program.StandardInput.BaseStream.WriteAsync(Encoding.ASCII.GetBytes(line + "\n"), cancellation);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Returns <c>null</c> if the output ends before a line does, because half a list would look like lost writes.</summary>
    private async Task<string?> ReadAsync(CancellationToken cancellation)
    {
        var text = new StringBuilder();
        while (await program.StandardOutput.ReadAsync(_buffer, cancellation) is > 0 and var count)
        {
            if (text.Append(_buffer, 0, count).Length > HttpCall.MaxAnswer)
            {
                throw new IOException($"the program's answer is longer than {HttpCall.MaxAnswer >> 20} MiB");
            }

            if (_buffer[count - 1] == '\n')
            {
                return text.ToString().Trim();
            }
        }

        return null;
    }
}
