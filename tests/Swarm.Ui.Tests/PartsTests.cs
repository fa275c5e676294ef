using Swarm.Model;
using Swarm.Ui.Pages;
using Swarm.Ui.Streams;

namespace Swarm.Ui.Tests;

public sealed class PartsTests
{
    [Fact]
    public void Full_bar_is_farthest_from_its_optimum() =>
        Assert.Contains(
            """value="1.00" low="0.75" high="0.9" optimum="0">""",
            Parts.Meter("CPU", 2, 2).ToString(),
            StringComparison.Ordinal
        );

    [Fact]
    public void Log_line_names_its_task_and_its_node()
    {
        var task = new SwarmTask
        {
            ServiceName = "web",
            Slot = 1,
            NodeId = "id",
        };
        var node = new Node { Description = new() { Hostname = "w2" } };
        Assert.Equal("[w2] web.1", TaskStreams.SourceOf(task, node));
        Assert.Equal("[w2] web", TaskStreams.SourceOf(task with { Slot = 0 }, node));
        Assert.Equal("[id] web.1", TaskStreams.SourceOf(task, null));
    }

    [Fact]
    public void Each_mount_has_a_line()
    {
        Mount[] mounts =
        [
            new()
            {
                Type = MountType.Volume,
                Source = "<data>",
                Target = "/data",
                ReadOnly = true,
            },
            new() { Type = MountType.Tmpfs, Target = "/tmp" },
        ];
        Assert.Equal(
            "<div>volume &lt;data&gt; at /data, read-only</div><div>tmpfs at /tmp</div>",
            Parts.Lines(ServiceSettings.MountsOf(mounts)).ToString()
        );
    }
}
