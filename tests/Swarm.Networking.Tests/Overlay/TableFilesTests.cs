using System.Collections.Immutable;
using Swarm.Model;
using Swarm.Networking.Overlay;

namespace Swarm.Networking.Tests.Overlay;

public sealed class TableFilesTests
{
    [Fact]
    public void Table_that_did_not_fit_on_the_disk_is_written_later()
    {
        using var disk = new SmallDisk(kibibytes: 64);
        var files = new TableFiles(disk.Folder);
        var (a, b) = (Table("a", 1), Table("b", 1));
        var before = Tables(a, b);
        files.Save("n1", Tables(), before);
        disk.Fill();
        var during = Tables(Table("a", 2), b);
        files.Save("n1", before, during);
        Assert.Equal(1, new TableFiles(disk.Folder).Load().Tables["a"].Index);
        disk.Free();
        files.Save("n1", during, during);
        Assert.Equal(2, new TableFiles(disk.Folder).Load().Tables["a"].Index);
    }

    private static NetworkTable Table(string id, long index) =>
        new()
        {
            Index = index,
            Network = new Network
            {
                Id = id,
                Annotations = new Annotations { Name = new string('x', 5000) },
            },
        };

    private static ImmutableDictionary<string, NetworkTable> Tables(params NetworkTable[] tables) =>
        tables.ToImmutableDictionary(table => table.Network.Id);
}
