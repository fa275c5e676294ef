using System.Net;
using Swarm.Networking.Floating;

namespace Swarm.Networking.Tests.Floating;

public sealed class AdvertisementTests
{
    private static readonly IPAddress Sender = IPAddress.Parse("192.0.2.1");

    /// <summary>The messages were captured from keepalived 2.2.7, with versions 2 and 3.</summary>
    [Theory]
    [InlineData("2134fe0100011e62c00002660000000000000000", 52, "192.0.2.102")]
    [InlineData("3135fe0100646b6cc0000267", 53, "192.0.2.103")]
    public void Message_of_keepalived_is_read_unless_it_is_damaged(string hex, int routerId, string address)
    {
        var bytes = Convert.FromHexString(hex);
        var read = Advertisement.Read(bytes, Sender)!;
        Assert.Equal($"{routerId} 254 00:00:01 {address}", $"{read.RouterId} {read.Priority} {read.Interval} {read.Addresses.Single()}");
        for (var index = 0; index < 12; index++)
        {
            Assert.Null(Advertisement.Read(bytes.AsSpan(0, index), Sender));
            Assert.Null(Advertisement.Read([.. bytes[..index], (byte)(bytes[index] ^ 4), .. bytes[(index + 1)..]], Sender));
        }
    }

    [Fact]
    public void Checksum_of_IPv4_covers_only_the_message()
    {
        var advertisement = new Advertisement(53, 254, TimeSpan.FromSeconds(1), [IPAddress.Parse("192.0.2.103")]);
        Assert.Equal("3135fe0100640dfdc0000267", Convert.ToHexStringLower(advertisement.ToBytes()));
    }
}
