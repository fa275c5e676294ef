using System.Runtime.InteropServices;
using Swarm.Api.Client;

namespace Swarm.Cli.Containers;

/// <summary>Forwards signals received by this process to a container until disposed.</summary>
internal sealed class SignalForwarding : IDisposable
{
    // Signals without a name in PosixSignal; see signal(7).
    private const PosixSignal User1 = (PosixSignal)10,
        User2 = (PosixSignal)12;

    private static readonly Dictionary<PosixSignal, string> Names = new()
    {
        [PosixSignal.SIGHUP] = "HUP",
        [PosixSignal.SIGINT] = "INT",
        [PosixSignal.SIGQUIT] = "QUIT",
        [PosixSignal.SIGTERM] = "TERM",
        [User1] = "USR1",
        [User2] = "USR2",
    };

    private readonly List<PosixSignalRegistration> _registrations;

    public SignalForwarding(Session session, string container)
    {
        _registrations = [.. Names.Select(signal => PosixSignalRegistration.Create(signal.Key, caught => Forward(caught, signal.Value)))];

        void Forward(PosixSignalContext caught, string name)
        {
            caught.Cancel = true;
            _ = SendAsync(name);
        }

        async Task SendAsync(string name)
        {
            try
            {
                await session.Engine.KillContainerAsync(container, name, CancellationToken.None);
            }
            catch (EngineClientException)
            {
                // The container has already exited.
            }
            catch (EngineUnreachableException e)
            {
                await session.Error.WriteLineAsync(Failures.Describe(e, session));
            }
        }
    }

    public void Dispose() => _registrations.ForEach(registration => registration.Dispose());
}
