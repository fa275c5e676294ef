using Swarm.Compose.Variables;

namespace Swarm.Compose.Tests;

public sealed class EnvironmentFileTests
{
    [Fact]
    public void Values_may_be_quoted_and_refer_to_other_variables()
    {
        var found = EnvironmentFile.Parse(
            """
            # comment
            A=one # not of it
            export B = two
            C='$A ${X:-y} # all of it'
            D="line\none $A"
            E="over
            lines"
            F=$OUTER-${A}
            G=
            H
            I=a#b
            J='it\'s'
            """,
            ".env",
            name => name == "OUTER" ? "outer" : null
        );
        Assert.Equal(
            new Dictionary<string, string?>
            {
                ["A"] = "one",
                ["B"] = "two",
                ["C"] = "$A ${X:-y} # all of it",
                ["D"] = "line\none one",
                ["E"] = "over\nlines",
                ["F"] = "outer-one",
                ["G"] = "",
                ["H"] = null,
                ["I"] = "a#b",
                ["J"] = "it's",
            },
            found.ToDictionary()
        );
    }

    [Theory]
    [InlineData("""A="^\d+\.txt" """, @"^\d+\.txt")]
    [InlineData("""A="C:\Users\new" """, "C:\\Users\new")]
    [InlineData("""A="C:\\new \"x\" \$B" """, """C:\new "x" $B""")]
    [InlineData("""A="\a\b\f\r\t\v\0123" """, "\a\b\f\r\t\vS")]
    [InlineData("""A="\c \x07 \u12e4 \012 \0400 \0189" """, """\c \x07 \u12e4 \012 \0400 \0189""")]
    [InlineData("""A='C:\dir\\' """, """C:\dir\\""")]
    [InlineData("A=C:\\dir", "C:\\dir")]
    [InlineData("A=$2y$10$", "$2y$10$")]
    [InlineData("A: Foo=bar", "Foo=bar")]
    [InlineData("export\tA=1:B", "1:B")]
    public void Characters_without_a_meaning_are_kept(string text, string value) =>
        Assert.Equal(value, EnvironmentFile.Parse(text, ".env", _ => null)["A"]);

    [Theory]
    [InlineData("A=1\nB C=2", ".env:2: invalid variable name")]
    [InlineData("A=\"open", ".env:1: unterminated quote")]
    [InlineData("A='x' y", ".env:1: unexpected text after the closing quote")]
    public void Errors_contain_the_line(string text, string message) =>
        Assert.Equal(message, Files.ErrorOf(() => EnvironmentFile.Parse(text, ".env", _ => null)));
}
