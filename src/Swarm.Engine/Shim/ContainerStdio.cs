using Swarm.Linux;

namespace Swarm.Engine.Shim;

/// <summary>
/// The shim's ends of a process's standard streams: three pipes, or a terminal that the runtime sends over a socket.
/// </summary>
internal sealed class ContainerStdio
{
    private const string ConsoleSocketName = "c";
    private readonly List<int> _childEnds = [];
    private readonly Action<int> _closing;

    /// <summary>Socket on which the runtime sends the terminal; -1 if there is no terminal or it has been received.</summary>
    private int _consoleListener = -1;

    public int Input { get; private set; } = -1;
    public int Output { get; private set; } = -1;
    public int Error { get; private set; } = -1;

    /// <summary>Whether the process has a terminal that the runtime has not sent yet.</summary>
    public bool AwaitsTerminal => _consoleListener >= 0;

    /// <summary>Descriptors 0, 1 and 2 of the runtime, which the process inherits.</summary>
    public ChildDescriptor[] ForRuntime { get; }

    public static string ConsoleSocketPath(string bundle) => Path.Combine(bundle, ConsoleSocketName);

    /// <param name="owner">Owner of the pipes; `null` for root.</param>
    /// <param name="closing">Called with each of the shim's descriptors before it is closed.</param>
    public ContainerStdio(bool tty, bool stdin, (uint Uid, uint Gid)? owner, Action<int> closing)
    {
        _closing = closing;
        var nothing = TrackChildEnd(NullDevice.Open());
        if (tty)
        {
            _consoleListener = LocalSocket.Listen(ConsoleSocketName, backlog: 1);
            ForRuntime = [new(nothing, 0), new(nothing, 1), new(nothing, 2)];
            return;
        }

        var input = nothing;
        if (stdin)
        {
            (input, Input) = FileDescriptors.Pipe();
            TrackChildEnd(input);
            FileDescriptors.SetNonBlocking(Input);
        }

        (Output, var output) = FileDescriptors.Pipe();
        (Error, var error) = FileDescriptors.Pipe();
        FileDescriptors.SetNonBlocking(Output);
        FileDescriptors.SetNonBlocking(Error);
        ForRuntime = [new(input, 0), new(TrackChildEnd(output), 1), new(TrackChildEnd(error), 2)];
        if (owner is { } user)
        {
            foreach (var pipe in _childEnds.Where(end => end != nothing))
            {
                FileOwner.Set(pipe, user.Uid, user.Gid);
            }
        }
    }

    /// <summary>
    /// Receives the terminal, if the process has one. Call this after the runtime has succeeded: the terminal then waits in
    /// the socket, however long the runtime took.
    /// </summary>
    /// <exception cref="IOException">The runtime sent none.</exception>
    public void ReceiveTerminal()
    {
        if (!AwaitsTerminal)
        {
            return;
        }

        var connection = LocalSocket.Accept(_consoleListener);
        if (connection < 0)
        {
            throw LinuxError.Of("the OCI runtime sent no terminal", -connection);
        }

        var terminal = LocalSocket.ReceiveDescriptor(connection);
        FileDescriptors.Close(connection);
        CloseConsoleListener();
        if (terminal < 0)
        {
            throw LinuxError.Of("the OCI runtime sent no terminal", -terminal);
        }

        FileDescriptors.SetNonBlocking(terminal);
        (Input, Output) = (terminal, terminal);
    }

    /// <summary>Closes the shim's copies of the process's ends, which would otherwise hide the end of the streams.</summary>
    public void CloseChildEnds()
    {
        _childEnds.ForEach(FileDescriptors.Close);
        _childEnds.Clear();
    }

    public void CloseInput()
    {
        if (Input >= 0 && Input != Output)
        {
            _closing(Input);
            FileDescriptors.Close(Input);
            Input = -1;
        }
    }

    public void CloseOutput(int fd)
    {
        _closing(fd);
        FileDescriptors.Close(fd);
        if (fd == Output)
        {
            Input = Input == fd ? -1 : Input;
            Output = -1;
        }
        else
        {
            Error = -1;
        }
    }

    private void CloseConsoleListener()
    {
        FileDescriptors.Close(_consoleListener);
        FileDescriptors.Unlink(ConsoleSocketName);
        _consoleListener = -1;
    }

    private int TrackChildEnd(int fd)
    {
        _childEnds.Add(fd);
        return fd;
    }
}
