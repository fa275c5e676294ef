using Swarm.Engine.Runtime;
using Swarm.Images;

namespace Swarm.Engine.Tests.Runtime;

/// <summary>A file stands in for the kernel's list. tests/machines/smoke tries the profile itself.</summary>
public sealed class AppArmorProfilesTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public AppArmorProfilesTests() => File.WriteAllText(_folder["list"], "own (enforce)\n");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("", false, "/bin/true", "swarm-default")]
    [InlineData("docker-default", false, "/bin/true", "swarm-default")]
    [InlineData("", true, "/bin/true", "unconfined")]
    [InlineData("unconfined", false, "/bin/true", "unconfined")]
    [InlineData("own", true, "/bin/true", "own")]
    [InlineData("own", false, null, "own")]
    [InlineData("", false, null, null)]
    public async Task Profile_is_chosen(string asked, bool isPrivileged, string? parser, string? expected) =>
        Assert.Equal(expected, await Profiles(parser).ChooseAsync(asked, isPrivileged, default));

    [Theory]
    [InlineData("ow", "\"ow\" is not loaded")]
    [InlineData("", "cannot load the AppArmor profile")]
    public async Task Profile_that_the_kernel_lacks_is_refused(string asked, string message)
    {
        var refusal = await Assert.ThrowsAsync<EngineException>(() => Profiles("/bin/false").ChooseAsync(asked, false, default));
        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Machine_without_AppArmor_applies_no_profile() =>
        Assert.Null(await new AppArmorProfiles(new(null, "/bin/true"), "").ChooseAsync("own", false, default));

    private AppArmorProfiles Profiles(string? parser) => new(new(_folder["list"], parser), _folder.Make("run"));
}
