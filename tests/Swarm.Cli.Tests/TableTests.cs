using Swarm.Cli.Output;

namespace Swarm.Cli.Tests;

public sealed class TableTests
{
    private readonly ListFormat<string> _format = new(
        new FieldList<string> { { "Name", "NAME", name => name }, { "End", "END", _ => "." } },
        "{{.Name}}\t{{.End}}"
    );

    [Fact]
    public void Control_characters_of_values_do_not_reach_a_table() =>
        Assert.Equal("NAME      END\na  ]0;M   .\n", _format.Print("", ["a\n\e]0;M"]));

    [Fact]
    public void Template_without_a_table_prints_values_as_they_are() => Assert.Equal("a\tb\n", _format.Print("{{.Name}}", ["a\tb"]));

    [Fact]
    public void Wide_characters_take_two_columns() => Assert.Equal("NAME      END\n日本      .\n", _format.Print("", ["日本"]));
}
