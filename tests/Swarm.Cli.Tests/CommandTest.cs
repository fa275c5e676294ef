using System.Text;

namespace Swarm.Cli.Tests;

/// <summary>Runs command lines in this process, and keeps what they print.</summary>
public abstract class CommandTest
{
    private readonly MemoryStream _output = new();
    private readonly MemoryStream _error = new();

    private protected byte[] OutputBytes => _output.ToArray();

    private protected string Output => Encoding.UTF8.GetString(OutputBytes);

    private protected string Error => Encoding.UTF8.GetString(_error.ToArray());

    private protected Task<int> RunAsync(string[] args) =>
        new CommandLine("swarm", []).RunAsync(args, Streams(), TimeProvider.System, default);

    private protected StandardStreams Streams() => new(Stream.Null, _output, _error);

    private protected void ClearOutput() => _output.SetLength(0);
}
