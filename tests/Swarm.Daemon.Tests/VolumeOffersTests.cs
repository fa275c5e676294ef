using Microsoft.Extensions.Time.Testing;
using Swarm.Daemon.Volumes;
using Swarm.Rpc;
using Swarm.Rpc.Volumes;

namespace Swarm.Daemon.Tests;

public sealed class VolumeOffersTests
{
    private static readonly VolumeOffer Offer = new()
    {
        Name = "data",
        CopyId = "copy",
        TargetNodeId = "w1",
    };

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void Node_sends_a_volume_only_to_the_target_of_its_offer()
    {
        var offers = new VolumeOffers(_time);
        offers.Add(Offer, size: 1, uses: 0);

        Assert.Equal("data", offers.For("w1", "copy").Name);
        Assert.Throws<RpcFault>(() => offers.For("w2", "copy").Name);
        Assert.Throws<RpcFault>(() => offers.For("w1", "other").Name);
        _time.Advance(VolumeOffers.Lifetime * 2);
        Assert.Throws<RpcFault>(() => offers.For("w1", "copy").Name);
    }

    [Fact]
    public void A_use_of_the_volume_after_the_final_offer_ends_the_move()
    {
        var (offers, final) = (new VolumeOffers(_time), Offer with { IsFinal = true });
        offers.Add(Offer, size: 1, uses: 0);
        offers.Add(final, size: 1, uses: 1);
        offers.Add(final, size: 1, uses: 1);

        Assert.EndsWith("was used after its tasks had stopped", Assert.Throws<RpcFault>(() => offers.Add(final, size: 1, uses: 2)).Message);
    }

    [Fact]
    public void A_late_offer_for_the_standby_does_not_hide_a_use()
    {
        var (offers, final) = (new VolumeOffers(_time), Offer with { IsFinal = true, MoveId = "move" });
        offers.Add(final, size: 1, uses: 1);
        offers.Add(Offer with { IsForStandby = true }, size: 1, uses: 2);

        Assert.Throws<RpcFault>(() => offers.Add(final, size: 1, uses: 2));
    }

    [Fact]
    public void A_move_to_the_standby_can_follow_one_that_was_cancelled()
    {
        var offers = new VolumeOffers(_time);
        offers.Add(Offer with { IsFinal = true, MoveId = "first" }, size: 1, uses: 1);
        _time.Advance(TimeSpan.FromSeconds(1));
        offers.Add(Offer with { MoveId = "second" }, size: 1, uses: 2);

        Assert.Equal("second", offers.For("w1", "copy").MoveId);
    }
}
