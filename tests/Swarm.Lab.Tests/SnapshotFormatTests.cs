using Swarm.Lab.Snapshots;
using Swarm.Lab.State;

namespace Swarm.Lab.Tests;

public sealed class SnapshotFormatTests : IDisposable
{
    private const string LabSample = """
        {"name": "demo", "index": 1, "binary": "/usr/bin/swarm", "created": "2027-01-09T12:00:00Z", "restoring": "seeded",
         "formerHosts": {"11": "m1"}, "ports": [{"port": 9444, "target": 9443, "node": "m1"}],
         "nodes": [{"name": "m1", "role": "Manager", "host": 12, "size": {"cpus": 0.5, "memoryBytes": 268435456}}]}
        """;

    private const string Sample = $$"""{"created": "2027-01-09T13:00:00Z", "lab": {{LabSample}}, "on": ["m1"], "tasks": {"web": 3} }""";

    private readonly TemporaryHost _folders = new();

    public SnapshotFormatTests()
    {
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(Folder("seeded")).FullName, "snapshot.json"), Sample);
        File.WriteAllText(_folders.Host.StateFile("demo"), LabSample);
    }

    public void Dispose() => _folders.Dispose();

    [Fact]
    public void Sample_is_read()
    {
        var saved = new SnapshotStore(_folders.Host, "demo").Get("seeded");
        var node = Assert.Single(saved.Lab.Nodes);
        Assert.Equal(("m1", 3), (Assert.Single(saved.On), saved.Tasks!["web"]));
        Assert.Equal(("m1", new NodeSize(0.5, 256 << 20)), (saved.Lab.FormerHosts[11], node.Size));
        Assert.Equal("m1", Assert.Single(saved.Lab.Ports).Node);
    }

    [Fact]
    public async Task Snapshot_to_which_a_lab_has_half_returned_is_not_removed()
    {
        var lab = Lab.Open(_folders.Host, "demo");
        var refusal = await Assert.ThrowsAsync<LabException>(() => lab.RemoveSnapshotAsync("seeded", default));
        Assert.EndsWith("repeat 'swarm lab snapshot restore seeded'", refusal.Message, StringComparison.Ordinal);
        Assert.Equal("seeded", Assert.Single(lab.Snapshots()).Name);
    }

    [Fact]
    public void Interrupted_snapshot_is_not_listed_and_goes_with_the_next_deletion()
    {
        Directory.CreateDirectory(Folder("half"));
        var store = new SnapshotStore(_folders.Host, "demo");
        Assert.Equal(["seeded"], store.Names());

        store.Delete("other");

        Assert.Equal((true, false), (Directory.Exists(Folder("seeded")), Directory.Exists(Folder("half"))));
    }

    [Fact]
    public void Damaged_snapshot_names_its_removal()
    {
        File.WriteAllText(Path.Combine(Folder("seeded"), "snapshot.json"), "{");
        var failure = Assert.Throws<LabException>(() => new SnapshotStore(_folders.Host, "demo").Get("seeded"));
        Assert.EndsWith("'swarm lab snapshot rm seeded'", failure.Message, StringComparison.Ordinal);
    }

    private string Folder(string snapshot) => Path.Combine(_folders.Host.LabData("demo"), ".snapshots", snapshot);
}
