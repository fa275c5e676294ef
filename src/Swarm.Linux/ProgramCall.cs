using System.ComponentModel;
using System.Diagnostics;
using System.Text;

namespace Swarm.Linux;

/// <summary>
/// Runs a program to its end, and collects what it prints. It inherits the environment, unlike one that
/// <see cref="ChildOutput"/> runs.
/// </summary>
public sealed class ProgramCall(ProcessStartInfo info)
{
    public ProgramCall(string program, params IEnumerable<string> arguments)
        : this(new ProcessStartInfo(program, arguments)) { }

    /// <summary>The whole standard input. The program never reads that of this process.</summary>
    public string Input { get; init; } = "";

    /// <summary>Starts the program, for example in another namespace.</summary>
    public Func<ProcessStartInfo, Process?> Start { get; init; } = Process.Start;

    public ErrorOutput Errors { get; init; }

    /// <summary>The number of characters that are kept of the end of each stream.</summary>
    public int MaxOutput { get; init; } = 64 << 20;

    /// <summary>Reads a whole stream and keeps its end, where a program says why it failed.</summary>
    public static async Task<string> ReadEndAsync(StreamReader stream, int maxLength, CancellationToken cancellation)
    {
        var (text, buffer) = (new StringBuilder(), new char[4096]);
        while (await stream.ReadAsync(buffer, cancellation).ConfigureAwait(false) is > 0 and var count)
        {
            text.Append(buffer, 0, count);
            if (text.Length / 2 > maxLength)
            {
                text = new StringBuilder(End());
            }
        }

        return End();

        string End() => text.ToString(Math.Max(0, text.Length - maxLength), Math.Min(text.Length, maxLength));
    }

    /// <inheritdoc cref="RunAsync"/>
    public ProgramResult Run(CancellationToken cancellation = default) => RunAsync(cancellation).GetAwaiter().GetResult();

    /// <param name="cancellation">Kills the program and its children.</param>
    /// <exception cref="Win32Exception">The program does not start.</exception>
    public async Task<ProgramResult> RunAsync(CancellationToken cancellation)
    {
        (info.RedirectStandardInput, info.RedirectStandardOutput, info.RedirectStandardError) = (true, true, Errors != ErrorOutput.Shared);
        using var process = Start(info) ?? throw new IOException($"{info.FileName} was not started");

        // The process does not close the pipes that have been used.
        using var inputPipe = process.StandardInput.BaseStream;
        using var outputPipe = process.StandardOutput;
        using var errorPipe = info.RedirectStandardError ? process.StandardError : StreamReader.Null;
        try
        {
            var output = ReadEndAsync(outputPipe, MaxOutput, cancellation);
            var draining = ReadEndAsync(errorPipe, MaxOutput, cancellation);
            var error = Errors == ErrorOutput.Collected ? draining : Task.FromResult("");
            await Task.WhenAll(output, error, WriteAsync(process.StandardInput, cancellation)).ConfigureAwait(false);
            await process.WaitForExitAsync(cancellation).ConfigureAwait(false);
            return new ProgramResult(process.ExitCode, await output, await error);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }
    }

    private async Task WriteAsync(StreamWriter input, CancellationToken cancellation)
    {
        try
        {
            await input.WriteAsync(Input.AsMemory(), cancellation).ConfigureAwait(false);
            input.Close();
        }
        catch (IOException)
        {
            // The program ended before it read everything. Its status and its output tell why.
        }
    }
}

/// <summary>What becomes of a program's standard error.</summary>
public enum ErrorOutput
{
    /// <summary>It is read to its end, which also waits for the program's children that keep it open.</summary>
    Collected,

    /// <summary>It is read only so that the program does not block.</summary>
    Discarded,

    /// <summary>It is the standard error of this process.</summary>
    Shared,
}

public sealed record ProgramResult(int ExitCode, string Output, string Error)
{
    /// <summary>The standard error in one line, or <c>null</c> if the program has succeeded.</summary>
    public string? Failure => ExitCode == 0 ? null : Error.Trim().ReplaceLineEndings(" ");
}
