using Swarm.EndToEnd.Outside;

namespace Swarm.EndToEnd.Year;

/// <summary>The procedures of keys.md.</summary>
internal sealed partial class Procedures
{
    /// <summary>Certificates last 90 days, and are due after 80 % of that at the latest.</summary>
    private static readonly TimeSpan CertificateAge = TimeSpan.FromDays(75);

    private async Task RotateUnlockKeyAsync()
    {
        foreach (var command in new[] { "swarm update --autolock=true", "swarm unlock-key --rotate" })
        {
            var words = (await admin.TypeAsync($"{command}; swarm unlock-key -q")).Split();
            admin.UnlockKeys.Push(words[^1]);
        }
    }

    /// <summary>A daemon looks at the calendar once an hour, or when it starts.</summary>
    private async Task AgeCertificatesAsync()
    {
        await AdvanceCalendarAsync(CertificateAge);
        foreach (var node in dice.Shuffled(Nodes))
        {
            await admin.HandleMachinesAsync($"lab restart {node}");
            await ExpectRenewalAsync(node);
        }
    }

    private async Task ExpireCertificatesAsync()
    {
        await admin.SwitchOffAsync(KillDaemon, [.. Nodes]);
        await AdvanceCalendarAsync(TimeSpan.FromDays(91));
        await admin.SwitchOnAsync([.. Nodes]);
        foreach (var node in Nodes)
        {
            await ExpectRenewalAsync(node);
        }

        await shop.ReopenAsync();
    }

    /// <summary>Changes to a root whose key the cluster never sees, and back to one of its own.</summary>
    private async Task UseExternalCaAsync()
    {
        await using var authority = await Cfssl.StartAsync(admin.Lab);
        await admin.TypeAsync($"swarm ca --rotate --quiet --ca-cert ca.pem --external-ca protocol=cfssl,url={authority.Url},cacert=ca.pem");
        foreach (var node in Nodes)
        {
            await admin.Lab.ExpectAsync(ReadCertificate(node, "-issuer"), Cfssl.Name);
        }

        await admin.TypeAsync("swarm ca --rotate --quiet");
    }

    private Task AdvanceCalendarAsync(TimeSpan time)
    {
        admin.Calendar += time;
        return admin.Lab.SetClocksAsync(Nodes, admin.Calendar);
    }

    private async Task ExpectRenewalAsync(string node)
    {
        await admin.TypeAsync($"on {node} version");
        await admin.Lab.ExpectAsync(ReadCertificate(node, $"-checkend {(admin.Calendar + CertificateAge).TotalSeconds}"), "not expire");
    }

    private static string ReadCertificate(string node, string option) =>
        $"within {node} 'cat swarm/certificates/swarm-node.crt' | openssl x509 -noout {option}";
}
