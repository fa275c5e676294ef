using System.Runtime.InteropServices;
using System.Text;
using Swarm.Api.Client;
using Swarm.Linux;

namespace Swarm.Cli.Sessions;

/// <summary>State shared by all commands: the standard streams, the user's configuration, and the engine.</summary>
/// <param name="program">The name by which the program was invoked: docker or swarm. Help and messages show it.</param>
public sealed class Session(string program, StandardStreams streams, GlobalOptions options, TimeProvider time) : IDisposable
{
    private readonly HashSet<string> _warnings = [];
    private EngineClient? _engine;

    public string Program { get; } = program;
    public bool IsDocker => Program == "docker";
    public StandardStreams Streams { get; } = streams;
    public GlobalOptions Options { get; } = options;
    public TimeProvider Time { get; } = time;

    /// <inheritdoc cref="CommandLine.RefuseEndpoint"/>
    public Func<EngineEndpoint, string?> RefuseEndpoint { get; init; } = static _ => null;

    /// <inheritdoc cref="CommandLine.AdviseUnreachable"/>
    internal Func<string, string?> AdviseUnreachable { get; init; } = static _ => null;

    /// <summary>The standard output for messages, which quote names and errors that others have chosen. Not buffered.</summary>
    public TextWriter Out => field ??= new PrintableWriter(RawOut);

    /// <summary>The standard error for messages.</summary>
    public TextWriter Error => field ??= new PrintableWriter(RawError, masksPasswords: true);

    /// <summary>
    /// For data, the output of containers, and our own escape sequences. Buffered; flushed by each message, when the command ends,
    /// and before anything is written to the standard output directly.
    /// </summary>
    public TextWriter RawOut { get; } =
        new StreamWriter(streams.Output, new UTF8Encoding(false), 16 * 1024, leaveOpen: true) { NewLine = "\n" };

    public TextWriter RawError { get; } =
        new StreamWriter(streams.Error, new UTF8Encoding(false), 1024, leaveOpen: true) { NewLine = "\n", AutoFlush = true };

    public ClientConfiguration Configuration => field ??= ClientConfiguration.Load(Options.ConfigurationFolder, Warn);

    /// <summary>For commands that can do without: <c>null</c>, with a warning, if the file cannot be read.</summary>
    public ClientConfiguration? ReadableConfiguration
    {
        get
        {
            try
            {
                return Configuration;
            }
            catch (Exception e) when (e is TextFileException or IOException or UnauthorizedAccessException)
            {
                Warn(e.Message);
                return null;
            }
        }
    }

    /// <exception cref="CommandException">The options, the environment or the context name no engine.</exception>
    public EngineClient Engine => _engine ??= EngineConnection.Open(this);

    public Task FlushAsync() => Out.FlushAsync();

    /// <summary>Prints a warning, unless it was printed before. Any thread may call this.</summary>
    public void Warn(string text)
    {
        lock (_warnings)
        {
            if (_warnings.Add(text))
            {
                Error.WriteLine("WARNING: " + text);
            }
        }
    }

    /// <summary>Asks a question and returns whether the answer was yes.</summary>
    /// <exception cref="CommandException">As <see cref="AskAsync"/>.</exception>
    public async Task<bool> ConfirmAsync(string question, CancellationToken cancellation) =>
        await AskAsync($"{question} [y/N] ", cancellation) is "y" or "Y" or "yes";

    /// <summary>Asks a question and returns the trimmed answer, which is empty at the end of the input.</summary>
    /// <param name="isHidden">Whether a terminal does not show what is typed.</param>
    /// <exception cref="CommandException">
    /// SIGINT or SIGTERM arrived instead of an answer. The command then ends without a message and with status 0, like
    /// docker's client.
    /// </exception>
    public async Task<string> AskAsync(string question, CancellationToken cancellation, bool isHidden = false)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, End);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, End);
        using var hidden = isHidden && Streams.InputTerminal is { } terminal ? Terminal.HideInput(terminal) : null;
        await Out.WriteAsync(question);

        // A pending read cannot be cancelled. It ends with the process.
        var answer = Streams.ReadLineAsync(cancellation);
        var isAnswered = await Task.WhenAny(answer, ended.Task) == answer;
        if (!isAnswered || hidden is not null)
        {
            await Out.WriteLineAsync();
        }

        return isAnswered ? (await answer)?.Trim() ?? "" : throw new CommandException("", status: 0);

        void End(PosixSignalContext signal)
        {
            signal.Cancel = true;
            ended.TrySetResult();
        }
    }

    public void Dispose()
    {
        _engine?.Dispose();
        RawOut.Dispose();
        RawError.Dispose();
    }
}
