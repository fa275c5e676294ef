namespace Swarm.Linux.Tests;

public sealed class UrlPasswordsTests
{
    [Theory]
    [InlineData("Get \"https://bob:PW@a.test/x\": refused", "Get \"https://bob:xxxxx@a.test/x\": refused")]
    [InlineData("ssh://bob@b.test:P/W@x@host and ftp://:PW@c", "ssh://bob@b.test:xxxxx@host and ftp://:xxxxx@c")]
    [InlineData("http://a:1234@b,http://c:PW@d", "http://a:xxxxx@b,http://c:xxxxx@d")]
    [InlineData("oci://bob:PW@a.test/b@sha256:12", "oci://bob:xxxxx@a.test/b@sha256:12")]
    public void Passwords_are_masked(string text, string expected) => Assert.Equal(expected, UrlPasswords.Mask(text));

    [Theory]
    [InlineData("ssh://git@a.test:22/b.git")]
    [InlineData("https://a.test:8443/@bob")]
    [InlineData("https://[::1]/a:b@c")]
    [InlineData("docker-image://alpine:3@sha256:12")]
    [InlineData("http://a.test:80 is run by bob@a.test")]
    public void Other_addresses_stay(string text) => Assert.Equal(text, UrlPasswords.Mask(text));
}
