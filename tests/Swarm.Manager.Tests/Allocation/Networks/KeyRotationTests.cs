using System.Collections.Immutable;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Allocation.Networks;
using Swarm.Manager.Control;
using Swarm.Model;

namespace Swarm.Manager.Tests.Allocation.Networks;

public sealed class KeyRotationTests
{
    private readonly LoopDriver _cluster = new(new FakeTimeProvider(), new KeyRotationLoop());
    private readonly NetworkControl _control;

    public KeyRotationTests()
    {
        _control = new NetworkControl(_cluster.Store, new IdSource(new Random(7)));
        _cluster.Write(transaction => transaction.Create(new Cluster { Id = "cluster", NetworksCreated = 1 }));
    }

    private NetworkKeys Keys => _cluster.View.Networks.FindByName("safe")!.Keys!;

    [Fact]
    public async Task Encrypted_network_starts_with_its_current_and_next_key()
    {
        var created = await CreateAsync("safe", "encrypted");
        var plain = await CreateAsync("plain");
        Assert.Equal((1L, "1 2"), (created.Keys!.Current, Numbers()));
        Assert.All(created.Keys.All, key => Assert.Equal(32, key.Secret.Length));
        Assert.False(created.Keys.All[0].Secret.AsSpan().SequenceEqual(created.Keys.All[1].Secret));
        Assert.Null(plain.Keys);
    }

    [Fact]
    public async Task Key_is_rotated_every_twelve_hours_and_the_previous_one_stays_valid()
    {
        await CreateAsync("safe", "encrypted");
        var first = Keys;
        Advance(TimeSpan.FromHours(12) - TimeSpan.FromSeconds(1));
        Assert.Equal(1, Keys.Current);
        Advance(TimeSpan.FromSeconds(1));
        Assert.Equal((2L, "1 2 3"), (Keys.Current, Numbers()));
        Assert.Equal(first.All[1].Secret, Keys.All[1].Secret);
        Advance(TimeSpan.FromHours(12));
        Assert.Equal((3L, "2 3 4"), (Keys.Current, Numbers()));
        _cluster.ChangeLeader();
        Advance(TimeSpan.FromHours(12));
        Assert.Equal((4L, "3 4 5"), (Keys.Current, Numbers()));
    }

    [Fact]
    public async Task Printed_networks_contain_no_keys()
    {
        var created = await CreateAsync("safe", "encrypted");
        var table = new NetworkTable { Network = created, Keys = created.Keys };
        var text = $"{created} {table} {created.Keys} {created.Keys!.All[0]}";
        Assert.DoesNotContain(nameof(NetworkKey.Secret), text);
        Assert.DoesNotContain("Byte[]", text);
    }

    [Fact]
    public async Task Encrypted_cluster_gives_keys_to_every_network_and_takes_only_those_back()
    {
        await CreateAsync("safe", "encrypted");
        await CreateAsync("plain");
        var own = Keys;

        SetEncryptsAll(true);
        Assert.NotNull((await CreateAsync("later")).Keys);
        Assert.All(_cluster.View.Networks, network => Assert.NotNull(network.Keys));

        SetEncryptsAll(false);
        Assert.Equal(own.All[0].Secret, Assert.Single(_cluster.View.Networks, network => network.Keys is not null).Keys!.All[0].Secret);
    }

    private void SetEncryptsAll(bool isOn)
    {
        _cluster.Write(transaction => transaction.Update(_cluster.View.Cluster! with { EncryptsAll = isOn }));
        _cluster.Settle();
    }

    private string Numbers() => string.Join(' ', Keys.All.Select(key => key.Number));

    private void Advance(TimeSpan time)
    {
        _cluster.Settle();
        _cluster.Time.Advance(time);
        _cluster.Settle();
    }

    private Task<Network> CreateAsync(string name, params string[] options) =>
        _control.CreateAsync(
            new Network
            {
                Annotations = new Annotations { Name = name },
                Driver = new DriverConfig
                {
                    Name = "overlay",
                    Options = options.ToImmutableSortedDictionary(option => option, _ => "", StringComparer.Ordinal),
                },
            },
            CancellationToken.None
        );
}
