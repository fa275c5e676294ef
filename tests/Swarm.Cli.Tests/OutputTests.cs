using System.Text;
using Swarm.Cli.Containers;
using Swarm.Cli.Output;
using Swarm.Contracts.Values;

namespace Swarm.Cli.Tests;

public sealed class OutputTests
{
    [Fact]
    public void Json_of_a_text_that_grows_too_long_is_refused_before_it_is_written()
    {
        var error = Assert.Throws<FormatException>(() => Functions.All["json"]([new string('\u0001', 1 << 20)]));
        Assert.Contains("longer than 4194304", error.Message, StringComparison.Ordinal);
    }

    private static readonly FieldList<(string Name, int Count)> Fields = new()
    {
        { "Name", "NAME", item => item.Name },
        { "Count", "COUNT", item => item.Count.ToString() },
    };

    [Theory]
    [InlineData("", "NAME            COUNT\na               1\na longer name   2\n")]
    [InlineData("table {{.Count}}", "COUNT\n1\n2\n")]
    [InlineData("{{.Name}}\\t{{.Count}}", "a\t1\na longer name\t2\n")]
    [InlineData("json", "{\"Count\":\"1\",\"Name\":\"a\"}\n{\"Count\":\"2\",\"Name\":\"a longer name\"}\n")]
    [InlineData("{{upper .Name}}", "A\nA LONGER NAME\n")]
    public void Lists_are_printed_in_each_format(string format, string expected)
    {
        var list = new ListFormat<(string Name, int Count)>(Fields, "{{.Name}}\t{{.Count}}");
        Assert.Equal(expected, list.Print(format, [("a", 1), ("a longer name", 2)]));
    }

    [Fact]
    public void Json_is_indented_like_in_Go() =>
        Assert.Equal(
            "{\n    \"a\": [\n        1,\n        {}\n    ],\n    \"b\": \"{\\\"x\\\": 1}\",\n    \"c\": []\n}",
            JsonText.Indent("{\"a\":[1,{}],\"b\":\"{\\\"x\\\": 1}\",\"c\":[ ]}")
        );

    [Theory]
    [InlineData(0, "Less than a second")]
    [InlineData(5, "5 seconds")]
    [InlineData(61, "About a minute")]
    [InlineData(150, "2 minutes")]
    [InlineData(3600, "About an hour")]
    [InlineData(3 * 86400, "3 days")]
    [InlineData(20 * 86400, "2 weeks")]
    [InlineData(800 * 86400, "2 years")]
    public void Ages_are_printed_in_their_largest_unit(int seconds, string expected) =>
        Assert.Equal(expected, HumanUnits.Duration(TimeSpan.FromSeconds(seconds)));

    [Theory]
    [InlineData("a", "/b/", true, "/b/", "a")]
    [InlineData("a/.", "/b", true, "/b", ".")]
    [InlineData("a", "/b/c", null, "/b", "c")]
    [InlineData("a", "c", null, ".", "c")]
    [InlineData("a", "/c", null, "/", "c")]
    public void Copy_destination_follows_the_rules_of_cp(
        string source,
        string target,
        bool? isExistingFolder,
        string folder,
        string name
    ) =>
        Assert.Equal(
            new CopyDestination(folder, name),
            CopyDestination.Choose(true, source, target, isExistingFolder is { } kind ? new PathInfo(kind) : null)
        );

    [Fact]
    public void Folder_does_not_replace_a_file() =>
        Assert.Throws<CommandException>(() => CopyDestination.Choose(isFolder: true, "a", "/b", new PathInfo(IsFolder: false)));

    [Fact]
    public async Task Container_output_is_split_into_stdout_and_stderr()
    {
        using var stream = new MemoryStream([1, 0, 0, 0, 0, 0, 0, 3, .. "out"u8, 2, 0, 0, 0, 0, 0, 0, 3, .. "err"u8]);
        var (output, error) = (new MemoryStream(), new MemoryStream());
        await ContainerOutput.CopyAsync(
            stream,
            isMultiplexed: true,
            new StandardStreams(Stream.Null, output, error),
            CancellationToken.None
        );
        Assert.Equal(("out", "err"), (Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(error.ToArray())));
    }
}
