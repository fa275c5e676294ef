using Swarm.Security.Certificates;

namespace Swarm.Proxy.Tests;

public sealed class CertificateFileTests
{
    [Fact]
    public void Byte_order_mark_is_accepted()
    {
        var secret = Certificates.SecretOf("own", "a.test", DateTimeOffset.UnixEpoch);
        var read = SiteCertificate.TryRead(secret with { Data = [0xef, 0xbb, 0xbf, .. secret.Data] }, out var problem);
        Assert.Equal("", problem);
        Assert.Empty(read!.Load().Chain);
    }
}
