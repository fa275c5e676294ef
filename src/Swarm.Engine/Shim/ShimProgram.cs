using Swarm.Linux;

namespace Swarm.Engine.Shim;

/// <summary>
/// `swarm shim`, the parent process of a container or of a `docker exec`. It lets containers, their logs and their exit
/// codes survive the daemon. The daemon starts it in a new session with a control socket as descriptor 0, over which it
/// sends the options.
/// </summary>
public static class ShimProgram
{
    private const int Control = 0,
        Output = 1,
        Error = 2;

    /// <returns>0 if the container ran to its end, or the daemon ended before it used this shim; 1 if the container
    /// failed to start.</returns>
    public static int Run()
    {
        try
        {
            ChildProcess.Ignore(Signal.HangUp);
            ChildProcess.Ignore(Signal.Interrupt);
            ChildProcess.Ignore(Signal.BrokenPipe);

            // At the end of a shutdown every process gets it, and the container's last output and exit code are still to come.
            ChildProcess.Ignore(Signal.Terminate);
            ChildProcess.BecomeSubreaper();
            if (ReadOptions() is not { } options)
            {
                return 0;
            }

            Configure(options);
            using var loop = new ShimLoop(options, TimeProvider.System);
            return loop.Run();
        }
        catch (Exception e) when (e is IOException or ArgumentException or FormatException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine(e.Message);
            return 1;
        }
    }

    /// <summary>Reads the options. Returns `null` if the daemon has ended.</summary>
    private static ShimOptions? ReadOptions()
    {
        var header = new byte[ShimFrame.HeaderSize];
        if (!TryRead(header))
        {
            return null;
        }

        var (kind, length) = ShimFrame.ReadHeader(header);
        if (kind != ShimFrameKind.Options || length is < 0 or > ShimFrame.MaximumPayload)
        {
            throw new ArgumentException("swarm shim is started by the daemon and cannot be run directly");
        }

        var payload = new byte[length];
        return TryRead(payload) ? ShimOptions.Parse(payload) : null;
    }

    /// <exception cref="IOException">Descriptor 0 is not a socket of the daemon.</exception>
    private static bool TryRead(Span<byte> whole)
    {
        while (whole.Length > 0)
        {
            var count = FileDescriptors.Read(Control, whole);
            if (count == 0)
            {
                return false;
            }

            if (count < 0 && count != -LinuxError.Interrupted)
            {
                throw LinuxError.Of("read", -count);
            }

            whole = whole[Math.Max(count, 0)..];
        }

        return true;
    }

    private static void Configure(ShimOptions options)
    {
        if (options.RuntimeCopy is { } copy)
        {
            FileDescriptors.SetCloseOnExec(copy);
        }

        FileDescriptors.ChangeDirectory(options.Bundle);
        var errors = FileDescriptors.Open(ShimLauncher.ErrorsName, ShimLauncher.ErrorsFlags, ShimLauncher.ErrorsMode);
        FileDescriptors.Replace(Output, errors);
        FileDescriptors.Replace(Error, errors);
        FileDescriptors.Close(errors);
        ChildProcess.SetName((options.IsExec ? "exec:" : "shim:") + options.Id); // for ps(1), because all shims have the same arguments
    }
}
