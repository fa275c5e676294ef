namespace Swarm.Networking.Firewalls;

/// <summary>Keeps this node's links in firewalld's zone "trusted", unless they are in another. Changes only its runtime state.</summary>
internal sealed class FirewalldZone(FirewallTool tool)
{
    private const string Zone = "--zone=trusted";

    private readonly HashSet<string> _added = [];

    public async Task AllowAsync(IReadOnlyList<string> links)
    {
        // The table names every link that has a zone, and nft answers much faster than firewall-cmd.
        var table = await tool.RunAsync("nft", ["--terse", "list", "table", "inet", "firewalld"]);
        var missing = links.Where(link => !HasZone(link)).ToList();
        var gone = _added.Except(links).Where(HasZone).ToList();

        // firewall-cmd does not accept both options in one call.
        if (missing.Count > 0)
        {
            await tool.RunAsync("firewall-cmd", [Zone, .. missing.Select(link => "--add-interface=" + link)]);
            _added.UnionWith(missing);
        }

        if (gone.Count > 0)
        {
            await tool.RunAsync("firewall-cmd", [Zone, .. gone.Select(link => "--remove-interface=" + link)]);
        }

        _added.IntersectWith(links);

        bool HasZone(string link) => table.Contains($"\"{link}\"", StringComparison.Ordinal);
    }
}
