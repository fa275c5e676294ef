using System.Diagnostics;
using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd.Outside;

/// <summary>Runs Cloudflare's certificate authority in a cluster's network, with a new root in ca.pem.</summary>
internal sealed class Cfssl(Process process, string url) : IAsyncDisposable
{
    internal const string Name = "company";

    /// <summary>The certificates last long, because the nodes' clocks may be ahead.</summary>
    private const string Profiles = """
        {"signing": {
            "default": {"expiry": "43800h", "usages": ["digital signature", "server auth", "client auth"]},
            "profiles": {"CA": {"expiry": "43800h", "usages": ["cert sign", "crl sign"], "ca_constraint": {"is_ca": true}}}
        }}
        """;

    internal string Url => url;

    internal static async Task<Cfssl> StartAsync(ScriptedCluster lab)
    {
        Testing.Requires.Programs("cfssl");
        var (network, address) = lab.Outside;
        await lab.RunAsync(
            $$"""
            echo '{{Profiles}}' >cfssl.json
            echo '{"CN": "{{Name}}"}' | cfssl gencert -initca - 2>cfssl.log | cfssljson -bare ca
            echo '{"CN": "server", "hosts": ["{{address}}"]}' |
                cfssl gencert -ca ca.pem -ca-key ca-key.pem -config cfssl.json - 2>cfssl.log | cfssljson -bare tls
            """
        );
        var serve =
            $"cfssl serve -address {address} -ca ca.pem -ca-key ca-key.pem -config cfssl.json -tls-cert tls.pem -tls-key tls-key.pem";
        var process = Process.Start("sh", ["-c", $"cd {lab.Folder} && exec nsenter --net={network} {serve} 2>cfssl.log"]);
        await lab.ExpectAsync("cat cfssl.log", "Now listening");
        return new(process, $"https://{address}:8888/api/v1/cfssl/sign");
    }

    public async ValueTask DisposeAsync()
    {
        process.Kill();
        await process.WaitForExitAsync();
        process.Dispose();
    }
}
