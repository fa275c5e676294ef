using System.Globalization;
using Swarm.Linux;

namespace Swarm.Api.Client;

/// <summary>
/// The address of an engine, a unix socket, a host and port, or an SSH host, in the syntax of Docker's -H and DOCKER_HOST.
/// </summary>
public sealed record EngineEndpoint
{
    /// <summary>The default address of the daemon.</summary>
    public const string Default = "unix:///run/swarm/swarm.sock";

    private const int DefaultPort = 2375,
        DefaultTlsPort = 2376;

    private EngineEndpoint(string text) => Text = text;

    /// <summary>The address as the user wrote it, without a password.</summary>
    public string Text { get; }

    /// <summary>Path of the unix socket, or <c>null</c> for TCP and SSH.</summary>
    public string? SocketPath { get; private init; }

    /// <summary>ssh://[user@]host[:port][/path of the remote socket], or <c>null</c> for other endpoints.</summary>
    internal Uri? Ssh { get; private init; }
    public string Host { get; private init; } = "localhost";
    public int Port { get; private init; }

    /// <inheritdoc cref="Parse(string, bool)"/>
    public static EngineEndpoint Parse(string text) => Parse(text, isTls: false);

    /// <param name="isTls">Selects the default port if the text has none.</param>
    /// <exception cref="FormatException">The text is not unix:///path, tcp://host:port or ssh://user@host.</exception>
    public static EngineEndpoint Parse(string text, bool isTls)
    {
        const string unix = "unix://";
        if (text.StartsWith(unix, StringComparison.Ordinal) && text.Length > unix.Length && text[unix.Length] == '/')
        {
            return new EngineEndpoint(text) { SocketPath = text[unix.Length..] };
        }

        var isTcp = text.StartsWith("tcp://", StringComparison.Ordinal) || text.StartsWith("http://", StringComparison.Ordinal);
        if (isTcp && Uri.TryCreate("http://" + text[(text.IndexOf("//", StringComparison.Ordinal) + 2)..], UriKind.Absolute, out var uri))
        {
            if (uri.PathAndQuery != "/")
            {
                throw Invalid(text, "a path after the port is not supported");
            }

            var named = text.AsSpan()
                .TrimEnd('/')
                .EndsWith(":" + uri.Port.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);
            var defaultPort = isTls ? DefaultTlsPort : DefaultPort;
            return new EngineEndpoint(UrlPasswords.MaskAddress(text)) { Host = uri.Host, Port = named ? uri.Port : defaultPort };
        }

        if (
            text.StartsWith("ssh://", StringComparison.Ordinal)
            && Uri.TryCreate(text, UriKind.Absolute, out var ssh)
            && ssh.Host.Length > 0
        )
        {
            if (ssh.UserInfo.Contains(':', StringComparison.Ordinal))
            {
                throw Invalid(text, "ssh takes no password in the address: use a key");
            }

            return new EngineEndpoint(text) { Host = HostAsWritten(text, ssh), Ssh = ssh };
        }

        throw Invalid(
            text,
            text.StartsWith("npipe:", StringComparison.Ordinal)
                ? "named pipes exist on Windows only"
                : "use unix:///path/to/socket, tcp://host:port or ssh://user@host"
        );
    }

    /// <summary>
    /// Completes the short forms that -H and DOCKER_HOST allow: host:port, :port, tcp://:port, unix:// and a relative socket. Other
    /// texts are only trimmed.
    /// </summary>
    /// <param name="defaultSocket">The address that unix:// and an empty text stand for.</param>
    /// <param name="isTls">Selects the default port if the text has none.</param>
    public static string Complete(string text, string defaultSocket, bool isTls)
    {
        text = text.Trim();
        return text.Split("://", 2) switch
        {
            [""] or ["unix", ""] => defaultSocket,
            ["unix", [not '/', ..] relative] => "unix://" + Path.GetFullPath(relative),
            ["tcp", var address] when address is "" or [':', ..] or [.., ':'] => Tcp(address),
            [var address] when address.AsSpan().IndexOfAny('/', '@') < 0 => Tcp(address),
            _ => text,
        };

        string Tcp(string address)
        {
            // IPv6 addresses are in brackets.
            var colon = address.EndsWith(']') ? -1 : address.LastIndexOf(':');
            var (host, port) = colon < 0 ? (address, "") : (address[..colon], address[(colon + 1)..]);
            var usual = (isTls ? DefaultTlsPort : DefaultPort).ToString(CultureInfo.InvariantCulture);
            return $"tcp://{(host.Length > 0 ? host : "localhost")}:{(port.Length > 0 ? port : usual)}";
        }
    }

    /// <summary>Returns the address from the -H option, DOCKER_HOST or <see cref="Default"/>, in this order.</summary>
    public static EngineEndpoint Resolve(string? option)
    {
        var text = string.IsNullOrEmpty(option) ? Environment.GetEnvironmentVariable("DOCKER_HOST") : option;
        return Parse(Complete(text ?? "", Default, isTls: false));
    }

    public override string ToString() => Text;

    /// <summary>Uri puts names in lower case, but the aliases in ssh's configuration are case-sensitive.</summary>
    private static string HostAsWritten(string text, Uri address)
    {
        var authority = text["ssh://".Length..].Split('/')[0];
        var host = authority[(authority.LastIndexOf('@') + 1)..];
        return host.StartsWith(address.Host, StringComparison.OrdinalIgnoreCase) ? host[..address.Host.Length] : address.Host;
    }

    private static FormatException Invalid(string text, string reason) => new($"invalid host '{UrlPasswords.MaskAddress(text)}': {reason}");
}
