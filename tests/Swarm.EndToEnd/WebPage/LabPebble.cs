using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Swarm.EndToEnd.WebPage;

/// <summary>Let's Encrypt's ACME server for tests, outside of a lab's nodes. Its name server resolves every name to m1.</summary>
internal sealed class LabPebble : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pebble-");
    private readonly List<Process> _processes = [];
    private readonly string _address;

    internal LabPebble(Lab.Lab lab)
    {
        Testing.Requires.Programs("pebble", "pebble-challtestsrv");
        _address = $"10.77.{lab.Record.Index}.1";
        var (key, settings) = (Path.Combine(_folder.FullName, "key.pem"), Path.Combine(_folder.FullName, "pebble.json"));
        WriteCertificate(key);
        File.WriteAllText(
            settings,
            $$"""
            { "pebble": { "listenAddress": "{{_address}}:14000", "certificate": "{{Roots}}", "privateKey": "{{key}}",
              "httpPort": 80, "tlsPort": 443 } }
            """
        );
        var names = $"-dns01=127.0.0.1:8053 -defaultIPv4={lab.Address("m1")} -defaultIPv6= -http01= -https01= -tlsalpn01=";
        Start(lab, $"pebble-challtestsrv -management=127.0.0.1:8055 {names}");
        Start(lab, $"pebble -config={settings} -dnsserver=127.0.0.1:8053");
    }

    internal string Url => $"https://{_address}:14000/dir";

    /// <summary>The file with the server's own certificate.</summary>
    internal string Roots => Path.Combine(_folder.FullName, "roots.pem");

    /// <summary>Whether both servers have their ports.</summary>
    internal bool IsListening
    {
        get
        {
            var sockets = File.ReadAllText($"/proc/{_processes[0].Id}/net/tcp");
            return sockets.Contains($":{14000:X4} ", StringComparison.Ordinal)
                && sockets.Contains($":{8053:X4} ", StringComparison.Ordinal);
        }
    }

    public void Dispose()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        _folder.Delete(recursive: true);
    }

    private void WriteCertificate(string keyFile)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (new CertificateRequest("CN=pebble", key, HashAlgorithmName.SHA256), new SubjectAlternativeNameBuilder());
        names.AddIpAddress(IPAddress.Parse(_address));
        request.CertificateExtensions.Add(names.Build());
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        File.WriteAllText(Roots, certificate.ExportCertificatePem());
        File.WriteAllText(keyFile, key.ExportPkcs8PrivateKeyPem());
    }

    private void Start(Lab.Lab lab, string command)
    {
        var start = new ProcessStartInfo("nsenter", $"--net={lab.OutsideNamespace} {command}")
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["PEBBLE_VA_NOSLEEP"] = "1", ["PEBBLE_WFE_NONCEREJECT"] = "0" },
        };
        var process = Process.Start(start)!;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        _processes.Add(process);
    }
}
