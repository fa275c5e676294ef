using System.Globalization;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Runtime;
using Swarm.Linux;

namespace Swarm.Engine.Tests.Runtime;

public sealed class SpecLimitsTests
{
    private static readonly Ulimit[] Unlimited =
    [
        new()
        {
            Name = "sigpending",
            Soft = -1,
            Hard = -1,
        },
        new()
        {
            Name = "nofile",
            Soft = -1,
            Hard = -1,
        },
    ];

    [Fact]
    public void Daemon_with_the_capability_grants_more_than_it_has()
    {
        var limits = new SpecLimits(canExceed: true);
        var files = ulong.Parse(File.ReadAllText("/proc/sys/fs/nr_open"), CultureInfo.InvariantCulture);
        Assert.Equal([ulong.MaxValue, files], limits.Rlimits(Unlimited).Select(limit => limit.Soft));
        Assert.Equal(-1000, limits.Score(-1000));
    }

    [Fact]
    public void Daemon_without_the_capability_grants_what_it_has()
    {
        var limits = new SpecLimits(canExceed: false);
        Assert.Equal(
            [ResourceLimits.Hard("sigpending"), ResourceLimits.Hard("nofile")],
            limits.Rlimits(Unlimited).Select(limit => limit.Soft)
        );
        Assert.Equal(OomScore.Read(), limits.Score(-1000));
    }
}
