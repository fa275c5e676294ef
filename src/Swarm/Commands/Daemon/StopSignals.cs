using System.Runtime.InteropServices;
using Swarm.Linux;

namespace Swarm.Commands.Daemon;

/// <summary>
/// Cancels a token on SIGINT and SIGTERM, even if the daemon was started with signals ignored, as under nohup or in a script's background.
/// </summary>
internal sealed class StopSignals : IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly PosixSignalRegistration _interrupt,
        _terminate;

    public StopSignals()
    {
        foreach (var signal in new[] { Signal.HangUp, Signal.Interrupt, Signal.Quit, Signal.Terminate })
        {
            ChildProcess.RestoreDefault(signal);
        }

        _interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal);
        _terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal);
    }

    public CancellationToken Token => _stop.Token;

    public void Dispose()
    {
        _interrupt.Dispose();
        _terminate.Dispose();
        _stop.Dispose();
    }

    private void OnSignal(PosixSignalContext signal)
    {
        // Without this, the .NET runtime would terminate the process with the signal's status.
        signal.Cancel = true;
        _stop.Cancel();
    }
}
