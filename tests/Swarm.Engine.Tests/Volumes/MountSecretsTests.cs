using Swarm.Engine.Volumes;

namespace Swarm.Engine.Tests.Volumes;

public sealed class MountSecretsTests
{
    [Theory]
    [InlineData("username=u,password=hunter2,vers=3", "username=u,password=********,vers=3")]
    [InlineData("PASS=hun,,ter2,password2=next", "PASS=********,password2=********")]
    [InlineData("user=u%hunter2,ro", "user=u%********,ro")]
    [InlineData("name=admin,secret=AQD=", "name=admin,secret=********")]
    [InlineData("//u:hun@ter2@host/share", "//u:********@host/share")]
    [InlineData("addr=10.0.0.1,bypass=1,credentials=/file", "addr=10.0.0.1,bypass=1,credentials=/file")]
    public void Only_credentials_are_masked(string text, string masked) => Assert.Equal(masked, MountSecrets.Mask(text));
}
