using Swarm.Daemon.State;

namespace Swarm.Daemon.Tests;

/// <summary>Tests which address a node of a cluster uses to connect to itself.</summary>
public sealed class OwnAddressTests
{
    [Theory]
    [InlineData("0.0.0.0:2377", "192.0.2.1:2377", true, "192.0.2.1:2377")]
    [InlineData("0.0.0.0:2487", "127.0.0.1:2377", true, "127.0.0.1:2487")] // port translation
    [InlineData("0.0.0.0:2377", "203.0.113.9:2377", false, "127.0.0.1:2377")] // address translation
    [InlineData("192.0.2.1:2487", "192.0.2.1:2377", true, "192.0.2.1:2487")]
    public void Node_behind_address_translation_connects_to_its_listen_address(
        string listen,
        string advertised,
        bool isLocal,
        string dialled
    )
    {
        var record = new NodeRecord("n", "c", listen, advertised, "", AdvertiseIsLocal: isLocal);
        Assert.Equal(dialled, record.AddressToDial(advertised));
        Assert.Equal("192.0.2.7:2377", record.AddressToDial("192.0.2.7:2377"));
    }
}
