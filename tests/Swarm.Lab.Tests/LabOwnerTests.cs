using Swarm.Lab.Processes;
using Swarm.Lab.State;

namespace Swarm.Lab.Tests;

public sealed class LabOwnerTests : IDisposable
{
    private const string Sample = """
        {"name": "chaos-1", "index": 1, "binary": "/usr/bin/swarm", "created": "2027-01-02T12:00:00Z", "owner": {"pid": 7, "startTime": 9}}
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-lab-owner-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Lab_of_a_process_is_current_only_if_there_is_no_other()
    {
        var host = new LabHost(_folder.FullName, _folder.FullName, TimeProvider.System);
        var store = new LabStore(host);
        Directory.CreateDirectory(host.LabData("chaos-1"));
        File.WriteAllText(host.StateFile("chaos-1"), Sample);
        var owned = store.Get("chaos-1");
        Assert.Equal((new ProcessIdentity(7, 9), "chaos-1"), (owned.Owner, store.Current));

        store.Save(owned with { Name = "older", Owner = null, Created = DateTimeOffset.UnixEpoch });
        Assert.Equal("older", store.Current);
    }
}
