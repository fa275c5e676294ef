using Swarm.Images;

namespace Swarm.Engine.Tests.Containers;

public sealed class ContainerUserTests : IDisposable
{
    private readonly TemporaryFolder _rootfs = new();

    public ContainerUserTests()
    {
        Directory.CreateDirectory(_rootfs["etc"]);
        File.WriteAllText(_rootfs["etc/passwd"], "7:x:1:2:::\nanna:x:7:8:::\nbig:x:4294967294:9:::\n");
        File.WriteAllText(_rootfs["etc/group"], "5:x:3:7\nteam:x:4:anna\n");
    }

    [Theory]
    [InlineData("anna", 7, 8, new uint[] { 4, 8 })]
    [InlineData("7", 7, 8, new uint[] { 4, 8 })]
    [InlineData("1:5", 1, 5, new uint[] { 5 })]
    [InlineData("6", 6, 0, new uint[] { 0 })]
    public void Numbers_are_ids_and_not_names(string user, uint uid, uint gid, uint[] groups)
    {
        var resolved = ContainerUser.Resolve(_rootfs[""], user, null);
        Assert.Equal((uid, gid), (resolved.Uid, resolved.Gid));
        Assert.Equal(groups, resolved.AdditionalGids);
    }

    [Fact]
    public void User_with_an_invalid_id_does_not_become_root()
    {
        var error = Assert.Throws<EngineException>(() => ContainerUser.Resolve(_rootfs[""], "big", null));
        Assert.Equal((400, "uids and gids must be in range 0-2147483647"), (error.Status, error.Message));
    }

    [Theory]
    [InlineData(6, "A=1", "A=1 HOME=/")]
    [InlineData(6, "HOME=/own", "HOME=/own")]
    [InlineData(7, "A=1", "A=1")]
    public void User_without_an_account_is_at_home_in_the_root_directory(uint uid, string given, string environment) =>
        Assert.Equal(environment, string.Join(' ', ContainerUser.WithHome([given], _rootfs[""], uid)));

    public void Dispose() => _rootfs.Dispose();
}
