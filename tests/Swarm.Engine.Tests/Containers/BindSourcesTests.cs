using Swarm.Engine.Configuration;
using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;

namespace Swarm.Engine.Tests.Containers;

public sealed class BindSourcesTests
{
    private static readonly BindFolder[] Folders =
    [
        BindFolder.Parse("/home/ann/data:/srv/data:ro"),
        BindFolder.Parse("/home/ann/logs:/srv/data/logs"),
    ];

    [Theory]
    [InlineData("/srv/data:/x", "/home/ann/data:/x:ro")]
    [InlineData("/srv/data/a/:/x:z", "/home/ann/data/a:/x:z,ro")]
    [InlineData("/srv/data/logs/b:/x:ro", "/home/ann/logs/b:/x:ro")]
    [InlineData("/srv/database:/x", "/srv/database:/x")]
    [InlineData("/srv/data/../other:/x", "/srv/data/../other:/x")]
    [InlineData("srv:/x", "srv:/x")]
    public void Bind_uses_the_folder_of_the_longest_path(string bind, string expected) =>
        Assert.Equal([expected], new BindSources(Folders).Apply(new HostConfig { Binds = [bind] }).Binds!);

    [Fact]
    public void Mount_of_a_read_only_folder_is_read_only()
    {
        MountRequest[] mounts = [new() { Type = "bind", Source = "/srv/data" }, new() { Type = "volume", Source = "/srv/data" }];
        var applied = new BindSources(Folders).Apply(new HostConfig { Mounts = mounts }).Mounts!;
        Assert.Equal(("/home/ann/data", true), (applied[0].Source, applied[0].ReadOnly));
        Assert.Equal(mounts[1], applied[1]);
    }

    [Theory]
    [InlineData("/data")]
    [InlineData("/data:relative")]
    [InlineData("/data:/srv:rox")]
    [InlineData(":/srv")]
    public void Invalid_folder_is_refused(string text) => Assert.Throws<FormatException>(() => BindFolder.Parse(text));
}
