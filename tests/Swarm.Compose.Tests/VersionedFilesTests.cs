using System.Text;
using Swarm.Compose.Conversion;
using Swarm.Compose.Deployment;

namespace Swarm.Compose.Tests;

public sealed class VersionedFilesTests
{
    private static readonly StackFile Key = new("key", "shop_key", "new"u8.ToArray(), new Dictionary<string, string?>(), null);

    [Fact]
    public void First_version_has_dockers_name_and_later_ones_are_numbered()
    {
        Assert.Equal("shop_key", Of().NextName(Key));
        Assert.Equal("shop_key.2", Of(("shop_key", "old")).NextName(Key));
        Assert.Equal("shop_key.12", Of(("shop_key.11", "old"), ("shop_key.2", "older")).NextName(Key));
    }

    [Fact]
    public void Version_with_the_same_content_is_reused()
    {
        Assert.Null(Of(("shop_key", "old")).FindSame(Key));
        Assert.Equal("shop_key.2", Of(("shop_key", "old"), ("shop_key.2", "new")).FindSame(Key)!.Name);
        var config = new DeployedFile("id", "shop_key", Labels(null), "new"u8.ToArray());
        Assert.Same(config, new VersionedFiles("shop", [config]).FindSame(Key));
    }

    [Fact]
    public void New_version_of_a_secret_has_the_salt_of_the_last_one()
    {
        var last = new ContentMark([1]).After(null);
        var labels = new Dictionary<string, string?>(Labels(last)) { [StackLabels.Key] = Key.Key };
        var plan = new FilePlan("secret", "shop", [Key], [new("id", "shop_key", labels, null)], lost: []);

        var next = new ContentMark(Key.Content!).After(plan.LastMarkOf(Key.Key));

        Assert.Equal(last.Split('.')[0], next.Split('.')[0]);
        Assert.NotEqual(last, next);
        Assert.Null(plan.LastMarkOf("other"));
    }

    [Fact]
    public void Objects_outside_the_stack_are_not_used()
    {
        var foreign = new VersionedFiles(
            "shop",
            [new DeployedFile("id", "shop_key", new Dictionary<string, string?>(), "new"u8.ToArray())]
        );
        Assert.Null(foreign.FindSame(Key));
        Assert.Contains(
            "already exists and does not belong to stack shop",
            Assert.Throws<ComposeException>(() => foreign.NextName(Key)).Message,
            StringComparison.Ordinal
        );
        Assert.Equal("shop_key", new VersionedFiles("shop", [new DeployedFile("id", "shop_key.backup", Labels(null), null)]).NextName(Key));
    }

    [Fact]
    public void Name_that_is_too_long_is_rejected() =>
        Assert.Contains(
            "exceeds 64 characters",
            Assert.Throws<ComposeException>(() => Of().NextName(Key with { Name = new string('n', 65) })).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void Mark_only_matches_its_content_and_is_salted()
    {
        var (a, b) = (new ContentMark([1]), new ContentMark([2]));
        var mark = a.After(null);
        Assert.True(a.Matches(mark));
        Assert.False(b.Matches(mark));
        Assert.NotEqual(mark, a.After(null));
        Assert.All(new[] { null, "", ".", "x.y", mark + "0", mark.Replace('.', '0') }, wrong => Assert.False(a.Matches(wrong)));
    }

    private static VersionedFiles Of(params (string Name, string Content)[] secrets) =>
        new(
            "shop",
            [
                .. secrets.Select(one => new DeployedFile(
                    "id-" + one.Name,
                    one.Name,
                    Labels(new ContentMark(Encoding.UTF8.GetBytes(one.Content)).After(null)),
                    null
                )),
            ]
        );

    private static Dictionary<string, string?> Labels(string? mark) =>
        new()
        {
            [StackLabels.Namespace] = "shop",
            [StackLabels.Key] = "key",
            [StackLabels.Mark] = mark,
        };
}
