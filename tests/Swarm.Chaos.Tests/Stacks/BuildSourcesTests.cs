using Swarm.Chaos.Reports;
using Swarm.Chaos.Stacks;
using Swarm.Chaos.Tests.Reports;

namespace Swarm.Chaos.Tests.Stacks;

public sealed class BuildSourcesTests
{
    [Theory]
    [InlineData("app.py", false)]
    [InlineData("lib/.hidden", false)]
    [InlineData("Dockerfile", false)]
    [InlineData("notes/today", true)]
    [InlineData(".git/index", true)]
    [InlineData("reports/.shop-1-shard-1.lock", true)]
    [InlineData("report.json", false)]
    public void Two_checkouts_are_equal_unless_a_file_differs_that_goes_into_the_build(string changed, bool areEqual)
    {
        using StackFolder first = Checkout(),
            second = Checkout();
        Directory.CreateDirectory(Path.GetDirectoryName(second.PathOf(changed))!);
        ReportFiles.Write(second.PathOf("shop-1-shard-2"), ReportTests.Report);
        second.Write(changed, "FROM changed");

        Assert.Equal(areEqual, Digest(first) == Digest(second));
    }

    [Theory]
    [InlineData("args: { SHOP_RELEASE: '2' }")]
    [InlineData("args: { SHOP_RELEASE: '1' }, target: debug")]
    public void Arguments_and_the_target_count(string keys)
    {
        using StackFolder first = Checkout(),
            second = Checkout(keys);

        Assert.NotEqual(Digest(first), Digest(second));
    }

    private static StackFolder Checkout(string keys = "args: { SHOP_RELEASE: '1' }")
    {
        var folder = new StackFolder($"services: {{ web: {{ build: {{ context: ., {keys} }} }} }}");
        folder.Write("Dockerfile", "FROM busybox");
        folder.Write(".dockerignore", "notes\nDockerfile\ncompose.yaml");
        folder.Write("app.py", "print()");
        return folder;
    }

    private static string Digest(StackFolder folder) => BuildSources.Digest(folder.Stack.Builds[0], ReportFiles.IsOfReport);
}
