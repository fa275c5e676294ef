using System.Text.RegularExpressions;

namespace Swarm.Architecture.Tests.Promise;

/// <summary>
/// What programs can use keeps working: the lists beside this file only grow. Run these tests with SWARM_RECORD=1 to add what is new.
/// The end-to-end tests see that a daemon answers each route.
/// </summary>
public sealed partial class PromiseTests
{
    [Fact]
    public void Commands_and_flags_stay() => AssertKept("commands.txt", CommandList.All());

    [Fact]
    public void Routes_in_the_sources_are_listed()
    {
        var routes =
            from file in Repository.Files("*.cs")
            where file.StartsWith(Path.Combine(Repository.Root, "src/Swarm.Api/"), StringComparison.Ordinal)
            from route in Route().Matches(File.ReadAllText(file))
            select (route.Groups["path"].Value, route.Groups["method"].Value.ToUpperInvariant());
        AssertListed("routes.txt", [.. routes]);
    }

    private static void AssertKept(string file, HashSet<(string Owner, string Part)> present)
    {
        var gone = Read(file).Except(present).Select(entry => $"{entry.Owner}: {entry.Part}").ToList();
        Assert.True(gone.Count == 0, $"programs may use these, so they must stay:\n{string.Join('\n', gone)}");
        AssertListed(file, present);
    }

    private static void AssertListed(string file, HashSet<(string Owner, string Part)> present)
    {
        var listed = Read(file);
        if (Environment.GetEnvironmentVariable("SWARM_RECORD") == "1")
        {
            listed.UnionWith(present);
            var owners = listed.GroupBy(entry => entry.Owner, entry => entry.Part).OrderBy(owner => owner.Key, StringComparer.Ordinal);
            File.WriteAllLines(
                PathOf(file),
                owners.SelectMany(owner => owner.Order(StringComparer.Ordinal).Select(part => "  " + part).Prepend(owner.Key))
            );
        }

        var added = present.Except(listed).Select(entry => $"{entry.Owner}: {entry.Part}").ToList();
        Assert.True(added.Count == 0, $"add these to {file} by running this test with SWARM_RECORD=1:\n{string.Join('\n', added)}");
    }

    /// <summary>A list has a line for each command, type or path, followed by indented lines for its parts.</summary>
    private static HashSet<(string Owner, string Part)> Read(string file)
    {
        var (entries, owner) = (new HashSet<(string, string)>(), "");
        foreach (var line in File.ReadLines(PathOf(file)))
        {
            if (line.StartsWith(' '))
            {
                entries.Add((owner, line.Trim()));
            }
            else
            {
                owner = line;
            }
        }

        return entries;
    }

    private static string PathOf(string file) => Path.Combine(Repository.Root, "tests/Swarm.Architecture.Tests/Promise", file);

    /// <summary>Routes that dispatch by the rest of their path are listed by hand, with each of their endings.</summary>
    [GeneratedRegex("""\.Map(?<method>Get|Post|Put|Delete)\(\s*"(?<path>[^"*]+)",""")]
    private static partial Regex Route();
}
