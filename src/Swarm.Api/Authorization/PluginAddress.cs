using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Linux;

namespace Swarm.Api.Authorization;

/// <summary>
/// The address a plugin listens on: a unix socket, or TCP with or without TLS (docs.docker.com, "Docker Plugin API").
/// </summary>
internal sealed record PluginAddress
{
    /// <summary>Directory of plugin sockets.</summary>
    private const string Sockets = "/run/docker/plugins";
    private static readonly string[] Descriptions = ["/etc/docker/plugins", "/usr/lib/docker/plugins"];

    private const string Unix = "unix://",
        Tcp = "tcp://";

    /// <summary>unix://PATH, tcp://HOST:PORT, or an http or https URL.</summary>
    public string? Addr { get; init; }

    public PluginTls? TLSConfig { get; init; }

    /// <summary>Looks for NAME.sock, then for NAME.spec (an address) and NAME.json.</summary>
    /// <exception cref="IOException">The plugin does not exist, or its description is malformed. The message is one line
    /// for the user.</exception>
    public static PluginAddress Find(string name)
    {
        if (name.Contains('/', StringComparison.Ordinal))
        {
            throw new IOException(
                $"authorization plugin {name}: managed plugins are not supported; use a plugin with a socket in {Sockets}"
            );
        }

        if (
            new[] { Path.Combine(Sockets, name + ".sock"), Path.Combine(Sockets, name, name + ".sock") }.FirstOrDefault(File.Exists) is
            { } socket
        )
        {
            return new PluginAddress { Addr = Unix + socket };
        }

        foreach (var folder in Descriptions)
        {
            var (spec, json) = (Path.Combine(folder, name + ".spec"), Path.Combine(folder, name + ".json"));
            if (File.Exists(spec))
            {
                return new PluginAddress { Addr = File.ReadAllText(spec).Trim() };
            }

            if (File.Exists(json))
            {
                return Read(name, json);
            }
        }

        throw new IOException(
            $"authorization plugin {name} not found: no {name}.sock in {Sockets}, no {name}.spec or {name}.json in "
                + $"{string.Join(" or ", Descriptions)}"
        );
    }

    /// <exception cref="IOException">The address has an unsupported scheme, or a file of <see cref="TLSConfig"/> cannot be
    /// read.</exception>
    public HttpClient Connect()
    {
        var address = Addr ?? "";
        if (address.StartsWith(Unix, StringComparison.Ordinal))
        {
            return new HttpClient(
                new SocketsHttpHandler
                {
                    UseProxy = false,
                    ConnectCallback = (_, cancellation) => UnixConnection.OpenAsync(address[Unix.Length..], cancellation),
                }
            )
            {
                BaseAddress = new Uri("http://plugin/"),
            };
        }

        if (address.StartsWith(Tcp, StringComparison.Ordinal))
        {
            address = (TLSConfig is null ? "http://" : "https://") + address[Tcp.Length..];
        }

        return Uri.TryCreate(address, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https"
            ? new HttpClient(
                new SocketsHttpHandler
                {
                    UseProxy = false,
                    ConnectCallback = TcpDialer.OpenAsync,
                    SslOptions = TLSConfig?.ToOptions() ?? new SslClientAuthenticationOptions(),
                }
            )
            {
                BaseAddress = uri,
            }
            : throw new IOException($"unsupported address \"{address}\": use unix, tcp, http or https");
    }

    private static PluginAddress Read(string name, string path)
    {
        try
        {
            return JsonSerializer.Deserialize(File.ReadAllText(path), PluginJson.Default.PluginAddress) ?? new PluginAddress();
        }
        catch (JsonException e)
        {
            throw new IOException($"authorization plugin {name}: {path}: {e.Message}", e);
        }
    }
}

/// <summary>Paths of PEM files. An empty path means none.</summary>
internal sealed record PluginTls
{
    public bool InsecureSkipVerify { get; init; }

    /// <summary>The CA that signed the plugin's certificate. If empty, the system's trust store is used.</summary>
    public string? CAFile { get; init; }

    /// <summary>The client certificate, used together with <see cref="KeyFile"/>.</summary>
    public string? CertFile { get; init; }

    public string? KeyFile { get; init; }

    /// <exception cref="IOException">A file is missing or malformed.</exception>
    public SslClientAuthenticationOptions ToOptions()
    {
        try
        {
            var options = new SslClientAuthenticationOptions();
            if (!string.IsNullOrEmpty(CertFile) && !string.IsNullOrEmpty(KeyFile))
            {
                // TLS can only use a key from a PEM file after a round trip through PKCS #12.
                using var read = X509Certificate2.CreateFromPemFile(CertFile, KeyFile);
                options.ClientCertificates = [X509CertificateLoader.LoadPkcs12(read.Export(X509ContentType.Pkcs12), null)];
            }

            if (InsecureSkipVerify)
            {
                options.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
            }
            else if (!string.IsNullOrEmpty(CAFile))
            {
                options.CertificateChainPolicy = new X509ChainPolicy
                {
                    TrustMode = X509ChainTrustMode.CustomRootTrust,
                    RevocationMode = X509RevocationMode.NoCheck,
                };
                options.CertificateChainPolicy.CustomTrustStore.ImportFromPemFile(CAFile);
            }

            return options;
        }
        catch (CryptographicException e)
        {
            throw new IOException($"invalid TLSConfig: {e.Message}", e);
        }
    }
}
