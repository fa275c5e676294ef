using System.Net;

namespace Swarm.Rpc.Tests;

public sealed class LockNoticeTests
{
    [Fact]
    public async Task Notice_speaks_only_for_its_node_and_until_it_ends()
    {
        string address;
        await using (var notice = new LockNotice(new IPEndPoint(IPAddress.Loopback, 0), "a", TimeProvider.System))
        {
            address = $"{notice.Endpoint}";
            Assert.False(await LockNotice.IsAtAsync(address, "b", default));
            Assert.True(await LockNotice.IsAtAsync(address, "a", default));
        }

        Assert.False(await LockNotice.IsAtAsync(address, "a", default));
    }
}
