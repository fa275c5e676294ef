using Swarm.Engine.Runtime;

namespace Swarm.Engine.Tests.Runtime;

public sealed class RuntimeReleaseTests
{
    [Theory]
    [InlineData("crun version 0.17\ncommit: 0e9229ae", false)]
    [InlineData("crun version 0.18", true)]
    [InlineData("crun version 1.8.1", true)]
    [InlineData("crun version 1.21.0.0.0.5-1a2b", true)]
    [InlineData("crun version UNKNOWN", false)]
    [InlineData("runc version 1.1.5+ds1", false)]
    [InlineData("youki version 0.5.3", false)]
    [InlineData("", false)]
    public void Only_crun_since_0_18_takes_a_compiled_filter(string output, bool takes) =>
        Assert.Equal(takes, RuntimeRelease.Parse(output).TakesCompiledSeccomp);

    [Theory]
    [InlineData("crun version 0.16", "crun 0.16 is too old: install crun 0.17 or later")]
    [InlineData("runc version 1.0.0~rc93+ds1", "runc 1.0.0 is too old: install runc 1.1 or later")]
    [InlineData("crun version 0.17", null)]
    [InlineData("runc version 1.1.0", null)]
    [InlineData("runsc version release-20240101.0", null)]
    public void Versions_before_the_tested_ones_are_refused(string output, string? refusal) =>
        Assert.Equal(refusal, Record.Exception(RuntimeRelease.Parse(output).RequireSupported)?.Message);
}
