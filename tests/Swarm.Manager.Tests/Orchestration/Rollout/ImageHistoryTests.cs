using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;

namespace Swarm.Manager.Tests.Orchestration.Rollout;

/// <summary>What a service whose image is now "old" remembers of automatic updates.</summary>
public sealed class ImageHistoryTests
{
    private static readonly Service Plain = new() { Spec = new() { Task = new() { Container = new() { Image = "old" } } } };

    [Fact]
    public void The_newest_ten_updates_stay_in_their_order()
    {
        var service = Enumerable.Range(1, 12).Aggregate(Plain, (earlier, tag) => ImageHistory.Add(earlier, new() { To = $"{tag}" }));
        Assert.Equal("3 4 5 6 7 8 9 10 11 12", string.Join(' ', service.ImageUpdates!.History.Select(update => update.To)));
    }

    [Theory]
    [InlineData("digest", "new", "new")]
    [InlineData("digest", "old", null)]
    [InlineData("", "new", null)]
    public void A_rollback_rejects_only_another_image_of_a_service_that_follows_its_tag(string label, string left, string? rejected)
    {
        var annotations = new Annotations { Labels = Plain.Spec.Annotations.Labels.Add("swarm.update", label) };
        var service = ImageHistory.RolledBack(Plain with { Spec = Plain.Spec with { Annotations = annotations } }, left, "", default);
        Assert.Equal(rejected, service.ImageUpdates?.Rejected.Single());
    }

    [Theory]
    [InlineData("new", ImageUpdateState.RolledBack)]
    [InlineData("by hand", ImageUpdateState.Completed)]
    public void A_rollback_marks_an_automatic_update_only_if_it_leaves_its_image(string left, ImageUpdateState state)
    {
        var updated = ImageHistory.Add(Plain, new() { To = "new", State = ImageUpdateState.Completed });
        var updates = ImageHistory.RolledBack(updated, left, "", default).ImageUpdates!;
        Assert.Equal((state, left), (updates.History.Single().State, updates.Rejected.Single()));
    }
}
