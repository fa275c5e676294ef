using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Swarm.Architecture.Tests;

/// <summary>Which project uses which, read from the compiled assemblies: project files may declare more than the code uses.</summary>
public sealed class ArrowsTests
{
    private static readonly string[] Client = ["Swarm.Contracts", "Swarm.Client"];
    private static readonly string[] Engine = ["Swarm.Images", "Swarm.Engine"];

    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["Swarm.Linux"] = [],
        ["Swarm.Model"] = [],
        ["Swarm.Contracts"] = [],
        ["Swarm.Client"] = ["Swarm.Contracts", "Swarm.Linux"],
        ["Swarm.Store"] = ["Swarm.Model", "Swarm.Linux"],
        ["Swarm.Security"] = ["Swarm.Model", "Swarm.Linux"],
        ["Swarm.Rpc"] = ["Swarm.Model", "Swarm.Linux", "Swarm.Security"],
        ["Swarm.Manager"] = ["Swarm.Model", "Swarm.Linux", "Swarm.Store", "Swarm.Security", "Swarm.Rpc"],
        ["Swarm.Agent"] = ["Swarm.Model", "Swarm.Linux", "Swarm.Security", "Swarm.Rpc"],
        ["Swarm.Proxy"] = ["Swarm.Model", "Swarm.Security", "Swarm.Rpc", "Swarm.Agent"],
        ["Swarm.Registry"] = ["Swarm.Linux"],
        ["Swarm.Images"] = ["Swarm.Contracts", "Swarm.Model", "Swarm.Linux", "Swarm.Registry"],
        ["Swarm.Builder"] = ["Swarm.Contracts", "Swarm.Model", "Swarm.Linux", "Swarm.Registry", "Swarm.Images"],
        ["Swarm.Engine"] = ["Swarm.Contracts", "Swarm.Model", "Swarm.Linux", "Swarm.Registry", "Swarm.Images"],
        ["Swarm.RegistryServer"] =
        [
            "Swarm.Model",
            "Swarm.Linux",
            "Swarm.Store",
            "Swarm.Rpc",
            "Swarm.Security",
            "Swarm.Manager",
            "Swarm.Registry",
            .. Engine,
            "Swarm.Contracts",
        ],
        ["Swarm.Networking"] = ["Swarm.Model", "Swarm.Linux", "Swarm.Security"],
        ["Swarm.Api"] =
        [
            .. Client,
            "Swarm.Model",
            "Swarm.Linux",
            "Swarm.Store",
            "Swarm.Security",
            "Swarm.Manager",
            .. Engine,
            "Swarm.Builder",
        ],
        ["Swarm.Ui"] =
        [
            .. Client,
            "Swarm.Model",
            "Swarm.Linux",
            "Swarm.Store",
            "Swarm.Security",
            "Swarm.Rpc",
            "Swarm.Manager",
            "Swarm.Api",
        ],
        ["Swarm.BuildKit"] = [.. Client, "Swarm.Model", "Swarm.Linux", "Swarm.Registry", .. Engine, "Swarm.Builder", "Swarm.Api"],
        ["Swarm.Compose"] = [.. Client, "Swarm.Model", "Swarm.Linux", .. Engine],
        ["Swarm.Cli"] =
        [
            .. Client,
            "Swarm.Model",
            "Swarm.Linux",
            "Swarm.Registry",
            .. Engine,
            "Swarm.Builder",
            "Swarm.BuildKit",
            "Swarm.Compose",
        ],
        ["Swarm.Daemon"] =
        [
            .. Client,
            .. Engine,
            "Swarm.Model",
            "Swarm.Linux",
            "Swarm.Store",
            "Swarm.Security",
            "Swarm.Rpc",
            "Swarm.Manager",
            "Swarm.Agent",
            "Swarm.Proxy",
            "Swarm.Registry",
            "Swarm.RegistryServer",
            "Swarm.Networking",
            "Swarm.Api",
            "Swarm.Ui",
            "Swarm.Builder",
            "Swarm.BuildKit",
            "Swarm.Compose",
        ],
        ["Swarm.Lab"] = [.. Client, "Swarm.Model", "Swarm.Linux", "Swarm.Networking", .. Engine],
        ["Swarm.Chaos"] = [.. Client, "Swarm.Model", "Swarm.Linux", .. Engine, "Swarm.Compose", "Swarm.Networking", "Swarm.Lab"],
    };

    public static TheoryData<string> Projects => [.. Allowed.Keys];

    internal static IEnumerable<string> Names => Allowed.Keys;

    [Theory]
    [MemberData(nameof(Projects))]
    public void Project_uses_only_the_projects_below_it(string project) =>
        Assert.Empty(References(project).Where(name => name.StartsWith("Swarm.", StringComparison.Ordinal)).Except(Allowed[project]));

    [Theory]
    [MemberData(nameof(Projects))]
    public void Project_shows_its_internals_only_to_tests(string project) =>
        Assert.All(Assembly.Load(project).GetCustomAttributes<InternalsVisibleToAttribute>(), friend =>
            Assert.True(Directory.Exists(Path.Combine(Repository.Root, "tests", friend.AssemblyName)), friend.AssemblyName)
        );

    [Fact]
    public void Only_the_store_uses_DotNext() =>
        Assert.Equal(
            ["Swarm.Store"],
            Allowed.Keys.Where(project => References(project).Any(name => name.StartsWith("DotNext", StringComparison.Ordinal)))
        );

    [Fact]
    public void Client_needs_nothing_but_the_runtime() =>
        Assert.DoesNotContain(Client.Append("Swarm.Linux").SelectMany(References), name =>
            !name.StartsWith("Swarm.", StringComparison.Ordinal)
            && !File.Exists(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), name + ".dll"))
        );

    [Fact]
    public void Every_project_is_listed() =>
        Assert.Equal(
            Allowed.Keys.Order(StringComparer.Ordinal),
            Directory
                .GetFiles(AppContext.BaseDirectory, "Swarm.*.dll")
                .Select(Path.GetFileNameWithoutExtension)
                .Where(name => name != "Swarm.Architecture.Tests")
                .Order(StringComparer.Ordinal)
        );

    [Fact]
    public void Every_project_has_its_own_tests() =>
        Assert.All(Names.Append("Swarm"), project =>
            Assert.True(Directory.Exists(Path.Combine(Repository.Root, "tests", project + ".Tests")))
        );

    private static List<string> References(string project)
    {
        using var file = new PEReader(File.OpenRead(Path.Combine(AppContext.BaseDirectory, project + ".dll")));
        var metadata = file.GetMetadataReader();
        return [.. metadata.AssemblyReferences.Select(handle => metadata.GetString(metadata.GetAssemblyReference(handle).Name))];
    }
}
