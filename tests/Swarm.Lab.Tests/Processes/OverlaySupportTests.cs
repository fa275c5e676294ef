using Swarm.Lab.Processes;

namespace Swarm.Lab.Tests.Processes;

public sealed class OverlaySupportTests
{
    [Theory]
    [InlineData(null, true, "install the package fuse-overlayfs")]
    [InlineData("1.4", true, "1.10 or later, and this machine has 1.4")]
    [InlineData("1.10", false, "access to /dev/fuse")]
    public void Refusal_names_what_is_missing(string? version, bool hasDevice, string expected) =>
        Assert.Contains(expected, OverlaySupport.Lack(version is null ? null : Version.Parse(version), hasDevice));

    [Fact]
    public void Oldest_tested_version_is_accepted() => Assert.Null(OverlaySupport.Lack(new Version(1, 10), hasDevice: true));
}
