using System.Net.Sockets;
using Swarm.Engine.Configuration;
using Swarm.Engine.Runtime;
using Swarm.Images;
using Swarm.Linux;

namespace Swarm.Engine.Shim;

/// <summary>
/// Starts shims. Each runs in its own session and outlives the daemon. An idle shim is kept ready for the next
/// container, because most of the time would otherwise be spent on starting a .NET program.
/// </summary>
internal sealed class ShimLauncher(EngineOptions options, RuntimeThread thread) : IDisposable
{
    internal const string ErrorsName = "shim.err";
    internal const int ErrorsMode = 0b110_000_000,
        ErrorsFlags = FileDescriptors.WriteOnly | FileDescriptors.Create | FileDescriptors.Truncate;
    private const int CopyDescriptor = 3;

    /// <summary>PATH, and the variables that the .NET host needs if the shim is not compiled ahead of time.</summary>
    private static readonly string[] Environment =
    [
        "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
        "DOTNET_gcServer=0",
        "DOTNET_EnableDiagnostics=0",
        "HOME=/",
        "TZ=UTC",
        .. RuntimeLocation.Variables,
    ];

    private readonly Lock _lock = new();
    private Task<IdleShim>? _next;
    private bool _isDisposed;

    /// <summary>Returns a shim that waits for <see cref="ShimFrameKind.Start"/>, and the control connection to it.</summary>
    /// <exception cref="EngineException">500: the shim could not be started.</exception>
    public async Task<(int Pid, ShimConnection Control)> LaunchAsync(ShimOptions shim, CancellationToken cancellation)
    {
        try
        {
            if (TakeNext() is { } kept && await TryConfigureAsync(await kept, shim, cancellation) is { } ready)
            {
                return ready;
            }
        }
        catch (IOException)
        {
            // The idle shim failed to start. The attempt for this container reports the reason.
        }

        IdleShim idle;
        try
        {
            idle = await StartAsync(shim.Runtime);
        }
        catch (IOException e)
        {
            throw new EngineException(500, $"failed to start shim: {e.Message}", e);
        }

        return await TryConfigureAsync(idle, shim, cancellation)
            ?? throw new EngineException(500, $"failed to start shim: {ErrorOutputOf(shim.Bundle)}");
    }

    /// <summary>Starts an idle shim for the next container, unless there is one.</summary>
    public void Prepare()
    {
        lock (_lock)
        {
            if (!_isDisposed)
            {
                _next ??= StartAsync(options.Runtimes.Default.Path);
            }
        }
    }

    /// <summary>Ends the idle shim by closing its connection. Call this before the runtime thread is disposed.</summary>
    public void Dispose()
    {
        Task<IdleShim>? last;
        lock (_lock)
        {
            _isDisposed = true;
            (last, _next) = (_next, null);
        }

        if (last is not null)
        {
            _ = ReleaseAsync(last);
        }
    }

    private static async Task ReleaseAsync(Task<IdleShim> last)
    {
        try
        {
            (await last).Control.Dispose();
        }
        catch (IOException)
        {
            // The idle shim failed to start, and is no longer needed.
        }
    }

    private Task<IdleShim>? TakeNext()
    {
        lock (_lock)
        {
            var next = _next;
            _next = null;
            return next;
        }
    }

    /// <summary>
    /// Passes the options to a shim. Returns `null` if the shim has ended; its error output is then in a file.
    /// </summary>
    private static async Task<(int Pid, ShimConnection Control)?> TryConfigureAsync(
        IdleShim idle,
        ShimOptions shim,
        CancellationToken cancellation
    )
    {
        try
        {
            var payload = (shim with { RuntimeCopy = idle.CopyOf == shim.Runtime ? CopyDescriptor : null }).ToPayload();
            await idle.Control.SendAsync(ShimFrameKind.Options, payload, cancellation);
            if (await idle.Control.ReadAsync(cancellation) is { Kind: ShimFrameKind.Ready })
            {
                return (idle.Pid, idle.Control);
            }
        }
        catch (SocketException)
        {
            // The idle shim has ended.
        }
        catch
        {
            idle.Control.Dispose();
            _ = Task.Run(() => ChildProcess.Wait(idle.Pid), CancellationToken.None);
            throw;
        }

        idle.Control.Dispose();
        ChildProcess.Wait(idle.Pid);
        return null;
    }

    /// <exception cref="IOException">The shim could not be started.</exception>
    private async Task<IdleShim> StartAsync(string runtime)
    {
        var (ours, theirs) = LocalSocket.Pair();
        var control = new ShimConnection(new Socket(new SafeSocketHandle(ours, ownsHandle: true)));
        try
        {
            var (pid, hasCopy) = await thread.InvokeAsync(() => Start(theirs, runtime));
            return new IdleShim(pid, control, hasCopy ? runtime : null);
        }
        catch
        {
            control.Dispose();
            throw;
        }
        finally
        {
            FileDescriptors.Close(theirs);
        }
    }

    private (int Pid, bool HasCopy) Start(int control, string runtime)
    {
        var copy = thread.Copies.Of(runtime);
        var errors = FileDescriptors.Open(Path.Combine(options.ExecRoot, ErrorsName), ErrorsFlags, ErrorsMode);
        try
        {
            ReadOnlySpan<ChildDescriptor> descriptors = [new(control, 0), new(errors, 1), new(errors, 2), new(copy ?? 0, CopyDescriptor)];
            return (
                ChildProcess.Start(
                    options.ShimCommand[0],
                    options.ShimCommand,
                    Environment,
                    copy is null ? descriptors[..^1] : descriptors,
                    newSession: true,
                    blocked: ChildExits.Mask
                ),
                copy is not null
            );
        }
        finally
        {
            FileDescriptors.Close(errors);
        }
    }

    /// <summary>
    /// Returns the error output of a shim, which it writes to its bundle as soon as it has received its options.
    /// </summary>
    internal string ErrorOutputOf(string bundle) =>
        new[] { bundle, options.ExecRoot }
            .Select(folder => Path.Combine(folder, ErrorsName))
            .Where(File.Exists)
            .Select(file => File.ReadAllText(file).Trim())
            .FirstOrDefault(text => text.Length > 0)
        ?? "it ended at once";

    /// <param name="CopyOf">The runtime of which the shim has a sealed copy; `null` if it has none.</param>
    private sealed record IdleShim(int Pid, ShimConnection Control, string? CopyOf);
}
