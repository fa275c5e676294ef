using System.Text.RegularExpressions;

namespace Swarm.Architecture.Tests;

/// <summary>Documents that comments and other documents refer to exist.</summary>
public sealed partial class DocumentsTests
{
    [Fact]
    public void Documents_named_in_comments_exist() =>
        Assert.Empty(
            Repository
                .Files("*.cs")
                .Concat(Repository.Files("*.txt"))
                .SelectMany(file =>
                    NamedDocument()
                        .Matches(File.ReadAllText(file))
                        .Select(match => match.Value)
                        .Where(named => !File.Exists(Path.Combine(Repository.Root, named)))
                        .Select(named => $"{Path.GetRelativePath(Repository.Root, file)}: {named}")
                )
        );

    [Fact]
    public void Links_between_documents_lead_somewhere() =>
        Assert.Empty(
            Repository
                .Files("*.md")
                .Concat(Directory.EnumerateFiles(Repository.Root, "*.md"))
                .SelectMany(file =>
                    Link()
                        .Matches(File.ReadAllText(file))
                        .Select(match => match.Groups["path"].Value)
                        .Where(path => !Path.Exists(Path.Combine(Path.GetDirectoryName(file)!, path)))
                        .Select(path => $"{Path.GetRelativePath(Repository.Root, file)}: {path}")
                )
        );

    [Fact]
    public void Each_rule_of_the_security_guide_names_tests_that_exist()
    {
        var sources = Repository.Files("*Tests.cs").Select(File.ReadAllText).ToList();
        var rules = File.ReadLines(Path.Combine(Repository.Root, "docs/guide/security.md"))
            .Select(line => line.Split(" | "))
            .Where(cells => cells is [_, not "test |"])
            .ToList();
        Assert.NotEmpty(rules);
        Assert.All(rules.SelectMany(cells => cells[1].Split(", ")), test =>
            Assert.True(sources.Exists(source => source.Contains($" {test.Trim('`', '|', ' ')}(", StringComparison.Ordinal)), test)
        );
    }

    /// <summary>A path from the top of the repository, or from a folder that is not there.</summary>
    [GeneratedRegex(@"(?<![\w/.:-])[\w-]+/[\w/.-]*\.md\b")]
    private static partial Regex NamedDocument();

    /// <summary>A relative link of Markdown, without its fragment.</summary>
    [GeneratedRegex(@"\]\((?!\w+:)(?<path>[^)#\s]+)(#[^)]*)?\)")]
    private static partial Regex Link();
}
