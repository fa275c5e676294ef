using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Model;

namespace Swarm.Manager.Tests.Control;

public sealed class NetworkValidationTests
{
    [Theory]
    [InlineData("many", false)]
    [InlineData("-1", false)]
    [InlineData("67", false)]
    [InlineData("65536", false)]
    [InlineData("1400", true)]
    [InlineData("0", true)]
    [InlineData("", true)]
    public void Mtu_that_no_link_can_have_is_refused(string mtu, bool isValid)
    {
        var driver = new DriverConfig { Name = "overlay", Options = new DriverConfig().Options.Add("com.docker.network.driver.mtu", mtu) };
        var network = new Network
        {
            Annotations = new Annotations { Name = "a" },
            Driver = driver,
        };
        var failure = Record.Exception(() => NetworkValidation.Check(network));
        var refusal = ControlException.Invalid($"invalid value for option com.docker.network.driver.mtu: \"{mtu}\": use 68 to 65535 bytes");
        Assert.Equal(isValid ? null : refusal.Message, failure?.Message);
    }
}
