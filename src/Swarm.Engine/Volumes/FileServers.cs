using System.Net;
using System.Net.Sockets;
using Swarm.Images;

namespace Swarm.Engine.Volumes;

/// <summary>Looks up the servers of network file systems. The kernel takes only addresses; mount(8) leaves names to its helpers.</summary>
internal static class FileServers
{
    private const string AddressOption = "addr=";

    /// <summary>Returns the options with the address of the server in place of its name.</summary>
    /// <exception cref="EngineException">400: the name is unknown.</exception>
    internal static List<string> Resolve(string type, string device, IEnumerable<string> options)
    {
        var resolved = options.ToList();
        if (type is not ("nfs" or "nfs4" or "cifs" or "smb3"))
        {
            return resolved;
        }

        var at = resolved.FindIndex(option => option.StartsWith(AddressOption, StringComparison.Ordinal));
        if (at >= 0)
        {
            resolved[at] = AddressOption + AddressOf(resolved[at][AddressOption.Length..]);
        }
        else if (HostOf(device) is { Length: > 0 } host && !resolved.Exists(option => option.StartsWith("ip=", StringComparison.Ordinal)))
        {
            resolved.Add(AddressOption + AddressOf(host));
        }

        return resolved;
    }

    /// <summary>A device is //HOST/SHARE for CIFS, and HOST:/PATH for NFS, where the host may be left out.</summary>
    private static string HostOf(string device) =>
        device.Split('/') switch
        {
            ["", "", var host, ..] => host[(host.LastIndexOf('@') + 1)..],
            [var host, _, ..] => host.TrimEnd(':'),
            _ => "",
        };

    /// <summary>Prefers IPv4, as Docker does.</summary>
    private static string AddressOf(string host)
    {
        if (IPAddress.TryParse(host, out _))
        {
            return host.Trim('[', ']');
        }

        try
        {
            return $"{Dns.GetHostAddresses(host).MinBy(address => address.AddressFamily != AddressFamily.InterNetwork)}";
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            throw new EngineException(400, $"error resolving passed in network volume address: lookup {host}: {e.Message}", e);
        }
    }
}
