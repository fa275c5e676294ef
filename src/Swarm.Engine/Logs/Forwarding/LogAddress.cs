using System.Globalization;
using Swarm.Images;

namespace Swarm.Engine.Logs.Forwarding;

internal enum LogProtocol
{
    Udp,
    Tcp,
    Tls,
    Unix,
    UnixDatagram,
}

/// <summary>Address of a log receiver: PROTOCOL://HOST[:PORT] or unix://PATH.</summary>
/// <param name="Host">Host name, or the path of a unix socket.</param>
internal sealed record LogAddress(LogProtocol Protocol, string Host, int Port = 0)
{
    public bool IsStream => Protocol is LogProtocol.Tcp or LogProtocol.Tls or LogProtocol.Unix;

    /// <param name="protocols">Protocols that the driver supports, by URL scheme.</param>
    /// <exception cref="EngineException">400: invalid address.</exception>
    public static LogAddress Parse(string text, int defaultPort, IReadOnlyDictionary<string, LogProtocol> protocols)
    {
        const string mark = "://";
        const int lastPort = 65535;
        var at = text.IndexOf(mark, StringComparison.Ordinal);
        Require(
            at > 0 && protocols.ContainsKey(text[..at]),
            $"expected a URL starting with {string.Join(", ", protocols.Keys.Select(name => name + mark))}"
        );
        var (protocol, rest) = (protocols[text[..at]], text[(at + mark.Length)..]);
        if (protocol is LogProtocol.Unix or LogProtocol.UnixDatagram)
        {
            Require(rest.StartsWith('/'), "the path of a unix socket must be absolute");
            return new LogAddress(protocol, rest);
        }

        var colon = rest.LastIndexOf(':');
        var hasPort = colon > rest.LastIndexOf(']');
        var port = defaultPort;
        var host = (hasPort ? rest[..colon] : rest).Trim('[', ']');
        Require(
            !hasPort
                || (
                    int.TryParse(rest[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out port)
                    && port is > 0 and <= lastPort
                ),
            "invalid port"
        );
        Require(host.Length > 0, "missing host");
        Require(port > 0, "missing port");
        return new LogAddress(protocol, host, port);

        void Require(bool holds, string what)
        {
            if (!holds)
            {
                throw EngineException.BadRequest($"invalid log address \"{text}\": {what}");
            }
        }
    }
}
