namespace Swarm.EndToEnd.Projects;

/// <summary>A project whose data meets the end of a node's disk.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class SmallDiskTests : ProjectLab
{
    internal override long? DiskBytes => 256 << 20;

    [Fact]
    public async Task Data_that_does_not_fit_leaves_nothing_behind()
    {
        Write("a/first", "sent before the other");
        Write("data/table", new string('x', 300 << 20));
        Compose(
            """
              db:
                <<: *box
                volumes: ['./a:/a:data', './data:/data:data']
                deploy: {<<: *quick, placement: {constraints: [node.hostname==w1]}}
            """
        );
        var result = await RunAsync(Deploy());
        Assert.Matches("(?i)cannot send ./data: .*no space left", result.Error);
        Assert.Equal(
            (1, "", ""),
            (result.ExitCode, await OkAsync("service", "ls", "-q"), await OkAsync("volume", "ls", "--cluster", "-q"))
        );

        Write("data/table", new string('x', 100 << 20));
        await ConvergeAsync();
        Assert.Equal($"{100 << 20}", await InTaskAsync("stat -c %s /data/table"));
    }
}
