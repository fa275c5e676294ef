using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Swarm.EndToEnd;

/// <summary>The API over TCP: access to it is equivalent to root.</summary>
public sealed class DaemonTlsTests : IAsyncLifetime
{
    private DaemonEnvironment _environment = null!;

    public async ValueTask InitializeAsync()
    {
        _environment = await DaemonEnvironment.OpenAsync();
        WriteCertificates(_environment.Folder);
    }

    public async ValueTask DisposeAsync() => await _environment.DisposeAsync();

    [Fact]
    public async Task Api_over_TLS_accepts_only_clients_with_a_trusted_certificate()
    {
        await using var daemon = await DaemonProcess.RunAsync(
            _environment,
            "a",
            "-H",
            "tcp://0.0.0.0:2376",
            "--tlsverify",
            "--tlscacert",
            Pem("ca"),
            "--tlscert",
            Pem("server"),
            "--tlskey",
            Pem("server-key")
        );
        await daemon.DockerOkAsync("import", _environment.Image, "box");
        Assert.Equal("in and out", (await TlsAsync("client", "run", "--rm", "box", "echo", "in and out")).Output);
        await daemon.DockerOkAsync("run", "-d", "--name", "web", "box", "sleep", "1000");
        Assert.Equal(
            "half closed",
            (
                await _environment.InsideAsync("sh", "-c", $"echo half closed | docker {string.Join(' ', Tls("client"))} exec -i web cat")
            ).Output
        );
        Assert.NotEqual(0, (await TlsAsync("stranger", "version")).ExitCode);
        Assert.NotEqual(0, (await TlsAsync("server", "version")).ExitCode);
        Assert.NotEqual(0, (await _environment.InsideAsync("curl", "-sk", "https://127.0.0.1:2376/_ping")).ExitCode);
        Assert.NotEqual(0, (await _environment.InsideAsync("curl", "-s", "http://127.0.0.1:2376/_ping")).ExitCode);
        Assert.NotEqual(0, (await CurlAsync("--tls-max", "1.1")).ExitCode);
        Assert.Equal("OK", (await CurlAsync("--tlsv1.2", "--tls-max", "1.2")).Output);
        Assert.Equal("OK", (await CurlAsync("--tlsv1.3")).Output);

        var audit = (await Shell.RunAsync(LabFixture.Binary, ["-H", daemon.Host, "audit"])).Output;
        Assert.Matches(@"certificate client +127\.0\.0\.1 +ok +POST /containers/web/exec", audit);
        Assert.Matches(@"no certificate +127\.0\.0\.1 +failed +API login", audit);
    }

    [Theory]
    [InlineData(1, "tcp://0.0.0.0:2375")]
    [InlineData(1, "tcp://[::]:2375")]
    public async Task Daemon_refuses_non_loopback_addresses_without_TLS(int status, string host)
    {
        var daemon = DaemonProcess.Start(_environment, "a", "--bridge=none", "-H", host);
        Assert.Equal(status, await daemon.ExitAsync());
        Assert.Contains($"{host} is not protected by TLS", daemon.Log, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("tcp://127.0.0.1:2375")]
    [InlineData("tcp://0.0.0.0:2375", "--tls=false")]
    public async Task Daemon_serves_plain_TCP_on_loopback_or_if_explicitly_allowed(string host, params string[] flags)
    {
        await using var daemon = await DaemonProcess.RunAsync(_environment, "a", ["--bridge=none", "-H", host, .. flags]);
        Assert.Equal("OK", (await _environment.InsideAsync("curl", "-s", "http://127.0.0.1:2375/_ping")).Output);
        Assert.Contains("access to it is equivalent to root", daemon.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Missing_key_file_is_reported_at_startup()
    {
        var daemon = DaemonProcess.Start(
            _environment,
            "a",
            "--bridge=none",
            "-H",
            "tcp://127.0.0.1:2376",
            "--tlsverify",
            "--tlscacert",
            Pem("ca"),
            "--tlscert",
            Pem("server"),
            "--tlskey",
            Pem("nope")
        );
        Assert.Equal(1, await daemon.ExitAsync());
        Assert.Contains($"could not read \"{Pem("nope")}\": no such file or directory", daemon.Log, StringComparison.Ordinal);
    }

    private string Pem(string name) => Path.Combine(_environment.Folder, name + ".pem");

    private string[] Tls(string identity) =>
        [
            "-H",
            "tcp://127.0.0.1:2376",
            "--tlsverify",
            "--tlscacert",
            Pem("ca"),
            "--tlscert",
            Pem(identity),
            "--tlskey",
            Pem(identity + "-key"),
        ];

    private Task<ShellResult> TlsAsync(string identity, params string[] command) =>
        _environment.InsideAsync(["docker", .. Tls(identity), .. command]);

    private Task<ShellResult> CurlAsync(params string[] options) =>
        _environment.InsideAsync([
            "curl",
            "-s",
            "--cacert",
            Pem("ca"),
            "--cert",
            Pem("client"),
            "--key",
            Pem("client-key"),
            .. options,
            "https://127.0.0.1:2376/_ping",
        ]);

    /// <summary>Creates a CA, a server and a client certificate, and a self-signed client certificate.</summary>
    private static void WriteCertificates(string folder)
    {
        const string serverUse = "1.3.6.1.5.5.7.3.1",
            clientUse = "1.3.6.1.5.5.7.3.2";
        var (from, until) = (DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(1));
        using var caKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var caRequest = new CertificateRequest("CN=test ca", caKey, HashAlgorithmName.SHA256);
        caRequest.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var ca = caRequest.CreateSelfSigned(from, until);
        File.WriteAllText(Path.Combine(folder, "ca.pem"), ca.ExportCertificatePem());
        Issue("server", serverUse, request => request.Create(ca, from, until, [1]));
        Issue("client", clientUse, request => request.Create(ca, from, until, [2]));
        Issue("stranger", clientUse, request => request.CreateSelfSigned(from, until));

        void Issue(string name, string use, Func<CertificateRequest, X509Certificate2> sign)
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var request = new CertificateRequest("CN=" + name, key, HashAlgorithmName.SHA256);
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(use)], false));
            var names = new SubjectAlternativeNameBuilder();
            names.AddIpAddress(IPAddress.Loopback);
            request.CertificateExtensions.Add(names.Build());
            using var certificate = sign(request);
            File.WriteAllText(Path.Combine(folder, name + ".pem"), certificate.ExportCertificatePem());
            File.WriteAllText(Path.Combine(folder, name + "-key.pem"), key.ExportPkcs8PrivateKeyPem());
        }
    }
}
