using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Swarm.Images;

namespace Swarm.Engine.Logs.Forwarding;

/// <summary>The syslog log driver: RFC 3164, RFC 5424, or the short format of the local syslog socket.</summary>
internal sealed class SyslogTarget(LogSource source, LogConnection connection, SyslogTarget.Settings settings) : ILogTarget
{
    public static readonly string[] Options =
    [
        "syslog-address",
        "syslog-facility",
        "syslog-format",
        "syslog-tls-ca-cert",
        "syslog-tls-cert",
        "syslog-tls-key",
        "syslog-tls-skip-verify",
    ];

    private const int DefaultPort = 514,
        FacilityStep = 8,
        Daemon = 3,
        FirstLocal = 16;
    private const string DefaultSocket = "/dev/log";

    private static readonly Dictionary<string, LogProtocol> Protocols = new()
    {
        ["udp"] = LogProtocol.Udp,
        ["tcp"] = LogProtocol.Tcp,
        ["tcp+tls"] = LogProtocol.Tls,
        ["unix"] = LogProtocol.Unix,
        ["unixgram"] = LogProtocol.UnixDatagram,
    };

    private static readonly List<string> Facilities =
    [
        "kern",
        "user",
        "mail",
        "daemon",
        "auth",
        "syslog",
        "lpr",
        "news",
        "uucp",
        "cron",
        "authpriv",
        "ftp",
        "",
        "",
        "",
        "",
        .. Enumerable.Range(0, 8).Select(number => string.Create(CultureInfo.InvariantCulture, $"local{number}")),
    ];

    /// <exception cref="EngineException">400: invalid option.</exception>
    public static Func<LogSource, ILogTarget> Read(IReadOnlyDictionary<string, string> options)
    {
        var address = options.GetValueOrDefault("syslog-address") is { Length: > 0 } text
            ? LogAddress.Parse(text, DefaultPort, Protocols)
            : new LogAddress(LogProtocol.UnixDatagram, DefaultSocket);
        var format = options.GetValueOrDefault("syslog-format", "");
        if (format is not ("" or "rfc3164" or "rfc5424" or "rfc5424micro"))
        {
            throw EngineException.BadRequest("Invalid syslog format");
        }

        var settings = new Settings(
            Facility(options.GetValueOrDefault("syslog-facility", "")),
            format,
            address.IsStream,
            address.Protocol == LogProtocol.Tls
        );
        return source => new SyslogTarget(source, new LogConnection(address, () => Tls(address.Host, options)), settings);
    }

    public ValueTask SendAsync(LogLine line, CancellationToken cancellation)
    {
        var priority = (settings.Facility * FacilityStep) + LogSource.SeverityOf(line);
        var culture = CultureInfo.InvariantCulture;
        var localTime = line.Time.ToLocalTime();
        var isoTime = line.Time.ToString(
            settings.Format == "rfc5424" ? "yyyy-MM-dd'T'HH:mm:sszzz" : "yyyy-MM-dd'T'HH:mm:ss.ffffffzzz",
            culture
        );
        var (host, tag, pid) = (Environment.MachineName, source.Tag, Environment.ProcessId);
        var head = settings.Format switch
        {
            "" => string.Create(culture, $"<{priority}>{localTime:MMM} {localTime.Day, 2} {localTime:HH:mm:ss} {tag}[{pid}]: "),
            "rfc3164" => string.Create(
                culture,
                $"<{priority}>{localTime:MMM} {localTime.Day, 2} {localTime:HH:mm:ss} {host} {tag}[{pid}]: "
            ),
            _ => string.Create(culture, $"<{priority}>1 {isoTime} {host} {tag} {pid} {tag} - "),
        };
        byte[] message = [.. Encoding.UTF8.GetBytes(head), .. LogSource.Message(line).Span];
        return connection.SendAsync(
            !settings.IsStream ? message
                : settings.IsLengthPrefixed && settings.Format.StartsWith("rfc5424", StringComparison.Ordinal)
                    ? (byte[])[.. Encoding.ASCII.GetBytes(string.Create(culture, $"{message.Length} ")), .. message] // RFC 5425
                : [.. message, (byte)'\n'],
            cancellation
        );
    }

    public void Dispose() => connection.Dispose();

    private static int Facility(string text) =>
        text.Length == 0 ? Daemon
        : Facilities.IndexOf(text) is >= 0 and var known ? known
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number < Facilities.Count ? number
        : throw EngineException.BadRequest("invalid syslog facility");

    private static SslClientAuthenticationOptions Tls(string host, IReadOnlyDictionary<string, string> options)
    {
        var tls = new SslClientAuthenticationOptions { TargetHost = host };
        if (options.GetValueOrDefault("syslog-tls-cert") is { Length: > 0 } certificate)
        {
            tls.ClientCertificates =
            [
                X509Certificate2.CreateFromPemFile(certificate, options.GetValueOrDefault("syslog-tls-key", certificate)),
            ];
        }

        if (options.GetValueOrDefault("syslog-tls-ca-cert") is { Length: > 0 } roots)
        {
            tls.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            tls.CertificateChainPolicy.CustomTrustStore.ImportFromPemFile(roots);
        }

        if (options.GetValueOrDefault("syslog-tls-skip-verify") is { Length: > 0 }) // any value enables it, like in Docker
        {
            tls.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
        }

        return tls;
    }

    /// <param name="Facility">Facility number (RFC 5424, section 6.2.1).</param>
    /// <param name="IsLengthPrefixed">Prefixes RFC 5424 messages with their length.</param>
    internal sealed record Settings(int Facility, string Format, bool IsStream, bool IsLengthPrefixed);
}
