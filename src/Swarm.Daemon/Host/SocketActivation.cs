using System.Globalization;
using System.Net.Sockets;
using Swarm.Linux;

namespace Swarm.Daemon.Host;

/// <summary>Takes over listening sockets passed by systemd's socket activation (sd_listen_fds(3)).</summary>
internal static class SocketActivation
{
    private const string PidVariable = "LISTEN_PID",
        CountVariable = "LISTEN_FDS";
    private const int FirstDescriptor = 3;

    /// <param name="descriptor">Descriptor of one socket, or `null` for all.</param>
    /// <exception cref="IOException">No sockets were passed, or not this one.</exception>
    public static IReadOnlyList<Socket> TakeSockets(int? descriptor)
    {
        if (
            Environment.GetEnvironmentVariable(PidVariable) != Environment.ProcessId.ToString(CultureInfo.InvariantCulture)
            || !int.TryParse(
                Environment.GetEnvironmentVariable(CountVariable),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var count
            )
            || count == 0
        )
        {
            throw new IOException("no sockets found via socket activation: make sure the service was started by systemd");
        }

        return descriptor is null ? [.. Enumerable.Range(FirstDescriptor, count).Select(Adopt)]
            : descriptor >= FirstDescriptor && descriptor < FirstDescriptor + count ? [Adopt(descriptor.Value)]
            : throw new IOException($"fd://{descriptor}: not an inherited socket: use {FirstDescriptor} to {FirstDescriptor + count - 1}");
    }

    /// <summary>Duplicates the descriptor with close-on-exec, and closes the original, which child processes would inherit.</summary>
    private static Socket Adopt(int descriptor)
    {
        var copy = FileDescriptors.Duplicate(descriptor, FirstDescriptor);
        FileDescriptors.Close(descriptor);
        return new Socket(new SafeSocketHandle(copy, ownsHandle: true));
    }
}
