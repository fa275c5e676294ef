using Swarm.Chaos.Stacks;

namespace Swarm.Chaos.Tests.Stacks;

public sealed class TcpSocketTests
{
    [Theory]
    [InlineData("0401000A:0050 0301000A:9C40 01 00000000:0000004E", true, false)]
    [InlineData("0401000A:0050 0301000A:9C40 01 00000000:00000000", false, false)]
    [InlineData("0401000A:0050 0301000A:9C40 08 00000000:00000001", false, true)]
    [InlineData("0000000000000000FFFF00000401000A:0050 0000000000000000FFFF00000301000A:9C40 08 00000000:0000004F", true, true)]
    public void Socket_shows_a_pending_request_and_whether_the_peer_has_closed(string fields, bool hasRequest, bool isClosed)
    {
        var socket = TcpSocket.Parse($"   1: {fields} 00:00000000 00000000     0        0 0 1")!;
        Assert.Equal(
            (80, "10.0.1.3", hasRequest, isClosed),
            (socket.Port, socket.PeerAddress, socket.HasUnreadData, socket.IsClosedByPeer)
        );
    }
}
