using System.Globalization;
using System.Net.Sockets;

namespace Swarm.Daemon.Networks;

/// <summary>
/// Reserves a bridge for one daemon, which also names its firewall table after it. The claim is an abstract Unix
/// socket: like bridges, these belong to a network namespace, and the kernel releases them however the process ends
/// (unix(7)).
/// </summary>
internal sealed class BridgeName : IDisposable
{
    /// <summary>Maximum number of names tried, and so of daemons per network namespace.</summary>
    private const int MaximumTries = 64;
    private const int MaximumNameLength = 15;

    /// <summary>Stands for no bridge. Several daemons may have none, and each takes a name of its own for its firewall table.</summary>
    internal const string None = "none";

    private readonly Socket _claim;

    private BridgeName(string name, Socket claim) => (Name, _claim) = (name, claim);

    public string Name { get; }

    /// <summary>
    /// Claims the requested bridge, or the first free one of docker0, docker1 and so on. The name of the last run is preferred.
    /// </summary>
    /// <param name="stateFile">File on volatile storage that keeps the name while containers may be on the bridge.</param>
    /// <exception cref="IOException">Another daemon uses the requested bridge, or all candidates are in use.</exception>
    public static BridgeName Claim(string wanted, bool isRequired, string stateFile)
    {
        if (isRequired && wanted != None)
        {
            return TryTake(wanted)
                ?? throw new IOException(
                    $"bridge {wanted} is in use by another daemon in this network namespace: choose another one with --bridge"
                );
        }

        var last = File.Exists(stateFile) ? [File.ReadAllText(stateFile).Trim()] : Array.Empty<string>();
        foreach (var name in last.Concat(Candidates(wanted)).Where(name => name.Length is > 0 and <= MaximumNameLength))
        {
            if (TryTake(name) is { } claimed)
            {
                Directory.CreateDirectory(Path.GetDirectoryName(stateFile)!);
                File.WriteAllText(stateFile, name);
                return claimed;
            }
        }

        throw new IOException(
            $"bridge {wanted} and the next {MaximumTries - 1} are in use by other daemons: choose another one with --bridge"
        );
    }

    public void Dispose() => _claim.Dispose();

    /// <summary>Returns docker0, docker1 and so on.</summary>
    private static IEnumerable<string> Candidates(string first)
    {
        var stem = first.TrimEnd('0', '1', '2', '3', '4', '5', '6', '7', '8', '9');
        var number = int.TryParse(first.AsSpan(stem.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var parsed) ? parsed : 0;
        return Enumerable
            .Range(number, MaximumTries)
            .Select(next => next == number ? first : stem + next.ToString(CultureInfo.InvariantCulture));
    }

    private static BridgeName? TryTake(string name)
    {
        var claim = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            claim.Bind(new UnixDomainSocketEndPoint("\0swarm/bridge/" + name));
            return new BridgeName(name, claim);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            claim.Dispose();
            return null;
        }
    }
}
