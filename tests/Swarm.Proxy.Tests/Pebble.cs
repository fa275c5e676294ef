using System.Diagnostics;
using System.Net;
using System.Net.NetworkInformation;
using System.Security.Cryptography.X509Certificates;

namespace Swarm.Proxy.Tests;

/// <summary>Let's Encrypt's ACME server for tests, with a name server that resolves every name to one proxy.</summary>
internal sealed class Pebble : IDisposable
{
    private const int AcmePort = 14000,
        ManagementPort = 15000,
        DnsPort = 18053,
        DnsManagementPort = 18055;

    private readonly IPAddress _address = ProxyRig.NextAddress();
    private readonly string _folder = System.IO.Directory.CreateTempSubdirectory("pebble-").FullName;
    private readonly List<Process> _processes = [];

    private Pebble() => Roots = Certificates.Pem("pebble", $"{_address}", TimeProvider.System.GetUtcNow().AddDays(-1));

    internal string Directory => $"https://{_address}:{AcmePort}/dir";

    /// <summary>The server's own certificate with its key.</summary>
    internal string Roots { get; }

    /// <summary>Starts a server that rejects a third of all nonces, and validates at the given ports.</summary>
    /// <param name="bindingKey">The key of the customer "ann", if accounts need an external binding.</param>
    internal static async Task<Pebble> StartAsync(IPAddress proxy, int httpPort, int tlsPort, string? bindingKey = null)
    {
        Requires.Programs("pebble", "pebble-challtestsrv");
        var pebble = new Pebble();
        var (at, pem, configuration) = (
            pebble._address,
            Path.Combine(pebble._folder, "tls.pem"),
            Path.Combine(pebble._folder, "pebble.json")
        );
        await File.WriteAllTextAsync(pem, pebble.Roots);
        await File.WriteAllTextAsync(
            configuration,
            $$"""
            { "pebble": { "listenAddress": "{{at}}:{{AcmePort}}", "managementListenAddress": "{{at}}:{{ManagementPort}}",
              "externalAccountBindingRequired": {{(bindingKey is null ? "false" : "true")}},
              "externalAccountMACKeys": { "ann": "{{bindingKey ?? "a2V5"}}" },
              "certificate": "{{pem}}", "privateKey": "{{pem}}", "httpPort": {{httpPort}}, "tlsPort": {{tlsPort}} } }
            """
        );
        pebble.Start(
            "pebble-challtestsrv",
            $"-dns01={at}:{DnsPort} -management={at}:{DnsManagementPort} -defaultIPv4={proxy} -defaultIPv6= -http01= -https01= -tlsalpn01="
        );
        pebble.Start("pebble", $"-strict -config={configuration} -dnsserver={at}:{DnsPort}");
        IPEndPoint[] ports = [new(at, AcmePort), new(at, ManagementPort), new(at, DnsPort)];
        await ProxyRig.UntilAsync(() => !ports.Except(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners()).Any());
        return pebble;
    }

    /// <summary>Returns whether a chain leads to the root with which this server issues.</summary>
    internal async Task<bool> HasIssuedAsync(List<X509Certificate2> presented)
    {
        using var own = X509Certificate2.CreateFromPem(Roots);
        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, _) => own.Equals(certificate);
        using var client = new HttpClient(handler);
        using var chain = new X509Chain();
        (chain.ChainPolicy.TrustMode, chain.ChainPolicy.RevocationMode) = (X509ChainTrustMode.CustomRootTrust, X509RevocationMode.NoCheck);
        chain.ChainPolicy.CustomTrustStore.ImportFromPem(await client.GetStringAsync($"https://{_address}:{ManagementPort}/roots/0"));
        chain.ChainPolicy.ExtraStore.AddRange(presented.ToArray());
        return chain.Build(presented[0]);
    }

    public void Dispose()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        System.IO.Directory.Delete(_folder, recursive: true);
    }

    private void Start(string program, string arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment.Clear();
        start.Environment["PEBBLE_VA_NOSLEEP"] = "1";
        start.Environment["PEBBLE_WFE_NONCEREJECT"] = "30";
        var process = Process.Start(start)!;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        _processes.Add(process);
    }
}
