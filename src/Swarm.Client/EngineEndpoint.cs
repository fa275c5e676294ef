using System.Globalization;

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

    /// <summary>The address as the user wrote it.</summary>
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
            var named = text.AsSpan()
                .TrimEnd('/')
                .EndsWith(":" + uri.Port.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);
            return new EngineEndpoint(text)
            {
                Host = uri.Host,
                Port =
                    named ? uri.Port
                    : isTls ? DefaultTlsPort
                    : DefaultPort,
            };
        }

        if (
            text.StartsWith("ssh://", StringComparison.Ordinal)
            && Uri.TryCreate(text, UriKind.Absolute, out var ssh)
            && ssh.Host.Length > 0
        )
        {
            return new EngineEndpoint(text) { Host = ssh.Host, Ssh = ssh };
        }

        throw new FormatException(
            text.StartsWith("npipe:", StringComparison.Ordinal)
                ? $"invalid host '{text}': named pipes exist on Windows only"
                : $"invalid host '{text}': use unix:///path/to/socket, tcp://host:port or ssh://user@host"
        );
    }

    /// <summary>Returns the address from the -H option, DOCKER_HOST or <see cref="Default"/>, in this order.</summary>
    public static EngineEndpoint Resolve(string? option) =>
        Parse(
            !string.IsNullOrEmpty(option) ? option
            : Environment.GetEnvironmentVariable("DOCKER_HOST") is { Length: > 0 } host ? host
            : Default
        );

    public override string ToString() => Text;
}
