using System.Globalization;

namespace Swarm.Daemon.Options;

/// <summary>
/// Parses the daemon's -H values: unix://path, tcp://[host][:port], a path, host:port, or fd://[number] for a socket
/// inherited from systemd.
/// </summary>
internal static class DaemonHosts
{
    private const int PlainPort = 2375,
        TlsPort = 2376,
        FirstDescriptor = 3;
    private const string Unix = "unix://",
        Tcp = "tcp://",
        Descriptors = "fd://";

    /// <summary>Returns why the address is invalid, or `null` if it is valid.</summary>
    public static string? FindError(string text)
    {
        try
        {
            Normalize(text, tls: false, "");
            return null;
        }
        catch (FormatException e)
        {
            return e.Message;
        }
    }

    /// <summary>Returns the address as unix:///path, tcp://host:port, fd:// or fd://number.</summary>
    /// <param name="defaultSocket">Socket for an empty text. With TLS, an empty text means a port on localhost.</param>
    /// <exception cref="FormatException">The address is invalid.</exception>
    public static string Normalize(string text, bool tls, string defaultSocket)
    {
        text = text.Trim();
        if (text.Length == 0 && tls)
        {
            return Normalize(Tcp, tls, defaultSocket);
        }

        if (text.Length == 0 || text == Unix)
        {
            return Unix + defaultSocket;
        }

        if (text.StartsWith(Descriptors, StringComparison.Ordinal))
        {
            return Descriptors + Descriptor(text[Descriptors.Length..]);
        }

        if (text.StartsWith(Unix, StringComparison.Ordinal))
        {
            return Unix + Path.GetFullPath(text[Unix.Length..]);
        }

        if (text.StartsWith('/'))
        {
            return Unix + text;
        }

        var scheme = text.IndexOf("://", StringComparison.Ordinal);
        if (scheme >= 0 && !text.StartsWith(Tcp, StringComparison.Ordinal))
        {
            throw new FormatException($"invalid bind address ({text}): unsupported proto '{text[..scheme]}'");
        }

        return Tcp + Address(scheme < 0 ? text : text[Tcp.Length..], text, tls ? TlsPort : PlainPort);
    }

    /// <summary>Returns the descriptor's number, or an empty string for all inherited sockets.</summary>
    private static string Descriptor(string text) =>
        text is "" or "*" ? ""
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= FirstDescriptor ? text
        : throw new FormatException(
            $"invalid bind address ({Descriptors}{text}): must be a number from {FirstDescriptor}, or empty for all sockets"
        );

    private static string Address(string address, string text, int defaultPort)
    {
        if (address.Contains('/', StringComparison.Ordinal))
        {
            throw new FormatException($"invalid bind address ({text}): should not contain a path element");
        }

        // IPv6 addresses are in brackets.
        var colon = address.EndsWith(']') ? -1 : address.LastIndexOf(':');
        var port = colon < 0 || colon == address.Length - 1 ? defaultPort.ToString(CultureInfo.InvariantCulture) : address[(colon + 1)..];
        var host = colon < 0 ? address : address[..colon];
        return
            ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out _)
            && (!host.Contains(':', StringComparison.Ordinal) || host.StartsWith('['))
            ? $"{(host.Length == 0 ? "localhost" : host)}:{port}"
            : throw new FormatException($"invalid bind address ({text}): use tcp://host:port");
    }
}
