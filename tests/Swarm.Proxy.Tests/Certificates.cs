using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Swarm.Model;
using Swarm.Security.Certificates;

namespace Swarm.Proxy.Tests;

/// <summary>Makes self-signed certificates.</summary>
internal static class Certificates
{
    /// <summary>Returns a certificate with its key. Its subject is <paramref name="name"/>, and it is valid for 90 days.</summary>
    /// <param name="host">A host name or an IP address.</param>
    internal static string Pem(string name, string host, DateTimeOffset start)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=" + name, key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        if (IPAddress.TryParse(host, out var address))
        {
            names.AddIpAddress(address);
        }
        else
        {
            names.AddDnsName(host);
        }

        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(start, start.AddDays(90));
        return $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n";
    }

    /// <param name="directory">The ACME directory that issued it, or <c>null</c> for a user's own.</param>
    internal static Secret SecretOf(string name, string host, DateTimeOffset start, string? directory = null)
    {
        var labels = new Annotations().Labels.Add(SiteCertificate.Label, "");
        return new Secret
        {
            Id = name,
            Meta = new Meta { Version = start.ToUnixTimeSeconds() },
            Annotations = new Annotations
            {
                Name = name,
                Labels = directory is null ? labels : labels.Add(SiteCertificate.DirectoryLabel, directory),
            },
            Data = Encoding.ASCII.GetBytes(Pem(name, host, start)),
        };
    }
}
