namespace Swarm.Linux.Tests;

public sealed class MountInfoTests
{
    [Fact]
    public void Namespace_mount_is_parsed_with_its_identity() =>
        Assert.Equal(
            new MountInfo("net:[4026532222]", "/run/netns/swarm-demo-m1", "nsfs", IsReadOnly: false, IsShared: true),
            MountInfo.Parse("60 25 0:4 net:[4026532222] /run/netns/swarm-demo-m1 rw shared:5 - nsfs nsfs rw")
        );

    [Fact]
    public void Line_without_optional_fields_and_with_escaped_characters_is_parsed() =>
        Assert.Equal(
            new MountInfo("/", "/var/lib/a b\\c", "overlay", IsReadOnly: false, IsShared: false),
            MountInfo.Parse(@"60 25 0:40 / /var/lib/a\040b\134c rw,relatime - overlay overlay rw")
        );

    [Fact]
    public void Carriage_return_in_a_path_ends_no_line() =>
        Assert.Equal("/a\rb", Assert.Single(MountInfo.ParseTable("60 25 0:40 / /a\rb rw - tmpfs tmpfs rw\n")).Target);

    [Fact]
    public void Mount_table_of_this_machine_contains_the_root() =>
        Assert.Contains(MountInfo.Read(), mount => mount is { Target: "/", Root: ['/', ..] });
}
