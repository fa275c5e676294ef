using Swarm.Lab.Processes;
using Swarm.Linux;

namespace Swarm.Lab.Tests.Processes;

public sealed class MountTableTests
{
    [Fact]
    public void Namespace_mount_is_parsed_with_its_identity() =>
        Assert.Equal(
            new MountEntry("net:[4026532222]", "/run/netns/swarm-demo-m1", "nsfs"),
            MountTable.Parse("60 25 0:4 net:[4026532222] /run/netns/swarm-demo-m1 rw shared:5 - nsfs nsfs rw")
        );

    [Fact]
    public void Line_without_optional_fields_and_with_escaped_characters_is_parsed() =>
        Assert.Equal(
            new MountEntry("/", "/var/lib/a b\\c", "overlay"),
            MountTable.Parse(@"60 25 0:40 / /var/lib/a\040b\134c rw,relatime - overlay overlay rw")
        );

    [Fact]
    public void Mount_table_of_this_machine_contains_the_root() =>
        Assert.Contains(MountTable.Read(), mount => mount is { Target: "/", Root: ['/', ..] });

    [Fact]
    public void Detaching_below_a_directory_without_mounts_keeps_the_directory()
    {
        var folder = Directory.CreateTempSubdirectory("swarm-lab-tests-");
        MountTable.DetachBelow(folder.FullName);
        Assert.True(folder.Exists);
        folder.Delete();
    }

    [Fact]
    public void Mounts_are_detached_through_a_symbolic_link()
    {
        Requires.Root();
        using var folder = new TemporaryFolder();
        MountNamespace.MountNew("tmpfs", "tmpfs", folder.Make("disk/lab/node"), "size=64k");
        File.CreateSymbolicLink(folder["labs"], folder["disk"]);
        MountTable.DetachBelow(folder["labs/lab"]);
        Assert.DoesNotContain(MountTable.Read(), mount => mount.Target == folder["disk/lab/node"]);
    }
}
