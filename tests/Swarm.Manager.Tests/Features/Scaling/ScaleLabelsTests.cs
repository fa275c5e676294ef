using System.Collections.Immutable;
using Swarm.Manager.Features.Scaling;
using Swarm.Model;

namespace Swarm.Manager.Tests.Features.Scaling;

public sealed class ScaleLabelsTests
{
    [Theory]
    [InlineData(".cpu=0.25", 0, 0, 0.25)]
    [InlineData(".cpu=50%", 0, 0, 0.5)]
    [InlineData(".cpu=50%", 0, 4_000_000_000, 2)]
    [InlineData(".cpu=50%", 500_000_000, 4_000_000_000, 0.25)]
    [InlineData(".memory=1.5GiB", 0, 0, 3 << 29)]
    [InlineData(".memory=256M", 0, 0, 256 << 20)]
    [InlineData(".memory=25%", 0, 4000, 1000)]
    public void Percentage_refers_to_the_reservation_or_else_the_limit(string label, long reserved, long limit, double expected)
    {
        var task = new TaskSpec
        {
            Reservations = new Resources { NanoCpus = reserved, MemoryBytes = reserved },
            Limits = new Resources { NanoCpus = limit, MemoryBytes = limit },
        };

        Assert.Equal(expected, Assert.Single(ScaleLabels.Parse(Spec("=1-2 " + label) with { Task = task })!.Targets).PerReplica);
    }

    [Theory]
    [InlineData("=0-3 .cpu=1", "MIN-MAX")]
    [InlineData("=3-2 .cpu=1", "MIN-MAX")]
    [InlineData("=1-10001 .cpu=1", "MIN-MAX")]
    [InlineData("=1-2", "needs a target")]
    [InlineData(".cpu=1", "needs the bounds")]
    [InlineData("=1-2 .cpus=1", "unknown label swarm.scale.cpus")]
    [InlineData("=1-2 .cpu=0", "swarm.scale.cpu")]
    [InlineData("=1-2 .cpu=NaN", "swarm.scale.cpu")]
    [InlineData("=1-2 .memory=80", "a size such as")]
    [InlineData("=1-2 .memory=80%", "no memory reservation or limit")]
    [InlineData("=1-2 .requests=5", "needs the label swarm.http")]
    [InlineData("=1-2 .cpu=1 .calm=", "swarm.scale.calm")]
    [InlineData("=1-2 .cpu=1 .calm=25h", "swarm.scale.calm")]
    public void Invalid_labels_are_named_and_scale_nothing(string labels, string message)
    {
        Assert.Contains(message, Assert.Throws<FormatException>(() => ScaleLabels.Parse(Spec(labels))).Message, StringComparison.Ordinal);
        Assert.Null(ScaleRule.Of(Spec(labels)));
    }

    [Fact]
    public void Only_replicated_services_are_scaled() =>
        Assert.Throws<FormatException>(() => ScaleLabels.Parse(Spec("=1-2 .cpu=1") with { Mode = ServiceMode.Global }));

    [Theory]
    [InlineData("=2-8 .cpu=1", 1, null, 2)]
    [InlineData("=2-8 .cpu=1", 2, 5, 5)]
    [InlineData("=2-4 .cpu=1", 2, 5, 4)]
    [InlineData("=2-8 .cpu=1", 0, 5, 0)]
    [InlineData("=2-8 .cpu=1", 3, 0, 3)]
    [InlineData("=off .cpu=1", 1, 5, 1)]
    public void Update_keeps_the_current_replicas_within_the_bounds(string labels, int asked, int? current, int stored)
    {
        var before = current is null ? null : new ServiceSpec { Replicas = (ulong)current };
        var spec = Spec(labels) with { Replicas = (ulong)asked };

        Assert.Equal((ulong)stored, ScaleRule.WithReplicas(spec, before).Replicas);
        Assert.Equal(stored != asked, ScaleRule.Warning(spec, before) is not null);
    }

    /// <param name="labels">Separated by spaces. Those that start with = or . get the prefix swarm.scale.</param>
    internal static ServiceSpec Spec(string labels) =>
        new()
        {
            Annotations = new Annotations
            {
                Name = "web",
                Labels = labels
                    .Split(' ')
                    .Select(label => (label[0] is '=' or '.' ? "swarm.scale" + label : label).Split('='))
                    .ToImmutableSortedDictionary(pair => pair[0], pair => pair[1], StringComparer.Ordinal),
            },
        };
}
