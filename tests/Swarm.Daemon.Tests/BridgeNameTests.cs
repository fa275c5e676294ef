using Swarm.Daemon.Networks;

namespace Swarm.Daemon.Tests;

public sealed class BridgeNameTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-bridge-names-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Daemons_without_a_bridge_do_not_exclude_each_other()
    {
        using var first = BridgeName.Claim(BridgeName.None, isRequired: true, Path.Combine(_folder.FullName, "1", "link"));
        using var second = BridgeName.Claim(BridgeName.None, isRequired: true, Path.Combine(_folder.FullName, "2", "link"));
        Assert.NotEqual(first.Name, second.Name);
    }
}
