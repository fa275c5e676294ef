using Swarm.Daemon.Networks;
using Swarm.Daemon.State;

namespace Swarm.Daemon.Tests;

public sealed class ReportedNetworkTests
{
    private const string Lan = "10.0.0.0/24",
        Gateway = "172.18.0.0/16";

    private readonly ReportedNetwork _network;
    private NodeRecord _record = new("node", "cluster", "0.0.0.0:2377", "10.0.0.1:2377", "eth1");
    private Func<NodeRecord, MachineNetwork> _kernel = record => new(record, [Lan], [Lan], 1500, "10.0.0.1");

    public ReportedNetworkTests() => _network = new(() => _record, record => _kernel(record), firewalls: null, TimeProvider.System);

    [Fact]
    public void A_node_registers_again_while_the_kernel_does_not_answer()
    {
        _network.Describe(new());
        (int Mtu, string Address)? registered = null;
        _kernel = record =>
        {
            _kernel = again => new(again, [], [], Mtu: 0, "");
            var registering = new Thread(() =>
            {
                var request = _network.Describe(new());
                registered = (request.Description.Mtu, request.DataPathAddress);
            });
            registering.Start();
            Assert.True(registering.Join(TimeSpan.FromSeconds(30)));
            return new(record, [Lan], [Lan], 9000, "10.0.0.1");
        };

        Assert.True(_network.Refresh());

        Assert.Equal((1500, "10.0.0.1"), registered);
        Assert.Equal(9000, _network.Describe(new()).Description.Mtu);
    }

    [Fact]
    public void The_gateway_alone_waits_for_the_next_registration()
    {
        _network.Describe(new());
        _kernel = record => new(record, [Gateway, Lan], [Lan], 1500, "10.0.0.1");

        Assert.False(_network.Refresh());
        Assert.Equal([Gateway, Lan], _network.Describe(new()).Description.Subnets);
    }

    [Fact]
    public void A_new_address_of_the_data_path_is_reported()
    {
        _network.Describe(new());
        _kernel = record => new(record, [Lan], [Lan], 1500, "10.0.0.2");

        Assert.True(_network.Refresh());
        Assert.Equal("10.0.0.2", _network.Describe(new()).DataPathAddress);
    }

    [Fact]
    public void A_node_with_a_new_address_asks_the_kernel_before_it_registers()
    {
        _network.Describe(new());
        _record = _record with { AdvertiseAddress = "10.0.1.1:2377" };
        _kernel = record => new(record, [Lan], [Lan], 1400, "");

        Assert.Equal(1400, _network.Describe(new()).Description.Mtu);
    }
}
