using System.Runtime.InteropServices;
using System.Threading.Channels;
using Swarm.Linux;

namespace Swarm.Daemon.Host;

/// <summary>Handles SIGHUP, SIGQUIT and SIGUSR1 one at a time. A signal that arrives while another is pending is dropped.</summary>
internal sealed class DaemonSignals : IAsyncDisposable
{
    /// <summary>SIGUSR1 (signal(7)). Positive numbers are the system's, negative ones are .NET's portable values.</summary>
    private const PosixSignal Usr1 = (PosixSignal)Signal.User1;

    private readonly Channel<PosixSignal> _pending = Channel.CreateBounded<PosixSignal>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite }
    );
    private readonly List<PosixSignalRegistration> _registrations = [];
    private readonly Task _loop;

    internal DaemonSignals(Action reload, Action dump)
    {
        foreach (var signal in new[] { PosixSignal.SIGHUP, PosixSignal.SIGQUIT, Usr1 })
        {
            _registrations.Add(PosixSignalRegistration.Create(signal, context =>
                {
                    context.Cancel = true;
                    _pending.Writer.TryWrite(signal);
                }));
        }

        _loop = LoopAsync(reload, dump);
    }

    public async ValueTask DisposeAsync()
    {
        _registrations.ForEach(registration => registration.Dispose());
        _pending.Writer.TryComplete();
        await _loop;
    }

    private async Task LoopAsync(Action reload, Action dump)
    {
        await foreach (var signal in _pending.Reader.ReadAllAsync())
        {
            (signal == PosixSignal.SIGHUP ? reload : dump)();
        }
    }
}
