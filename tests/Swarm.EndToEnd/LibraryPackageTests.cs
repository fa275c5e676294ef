using System.IO.Compression;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Swarm.Lab;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd;

/// <summary>Uses the NuGet packages as another project does. One example has a chaos run, which judges times.</summary>
[Collection(nameof(Alone))]
[Trait(Needs.Name, Needs.Tools)]
public sealed class LibraryPackageTests : IAsyncLifetime
{
    private const string Version = "1.2.3.4";

    private const string LastRelease = "ca1d4e23";

    /// <summary>Gives a block of the manual what its page assumes: namespaces, a lab with the service db, and a way to end.</summary>
    private const string BlockContext = """
        global using Swarm.Chaos.OwnTests;
        global using Swarm.Chaos.Running;
        global using Swarm.Chaos.Scenarios;
        global using Swarm.Lab;

        public abstract class Block(TemporaryLabFixture fixture) : Xunit.IClassFixture<TemporaryLabFixture>
        {
            protected Lab lab => fixture.Lab;

            protected abstract Task RunAsync(CancellationToken cancellation);

            [Xunit.Fact]
            public async Task Runs()
            {
                Environment.CurrentDirectory = "/usr/local/bin";
                Environment.SetEnvironmentVariable("DOCKER_HOST", lab.Paths("m1").DockerHost);
                await lab.DeployAsync("compose.yaml");
                using var following = new CancellationTokenSource(TimeSpan.FromSeconds(20));
                try { await RunAsync(following.Token); }
                catch (OperationCanceledException) when (following.IsCancellationRequested) { }
                finally { Environment.CurrentDirectory = AppContext.BaseDirectory; }
            }
        }
        """;

    private static readonly string[] PagesWithBlocks =
    [
        "src/Swarm.Client/README.md",
        "src/Swarm.Lab/README.md",
        "chaos/Swarm.Chaos/README.md",
        "docs/reference/chaos-tests.md",
        "docs/reference/chaos.md",
    ];

    private static readonly string[] LabsOfExamples = ["page-tests"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-e2e-packages-");

    private string Example => $"{_folder.FullName}/examples/xunit";

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        // An example leaves its lab if it is killed.
        var host = LabHost.Default(TimeProvider.System);
        foreach (var lab in LabApi.Names(host).Intersect(LabsOfExamples))
        {
            await LabApi.DownAsync(host, lab, CancellationToken.None);
        }

        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Examples_of_client_lab_and_chaos_pass_with_the_packages()
    {
        await RunAsync("cp", "--recursive", $"{Repository()}/chaos/examples", _folder.FullName);

        Assert.Contains("succeeded: 4\n", await RunAsync("dotnet", await BuildExampleAsync(), "--ansi", "off"));
    }

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public async Task Examples_of_the_last_release_pass_with_unchanged_code()
    {
        var archive = $"git -C {Repository()} archive {LastRelease} chaos/examples | tar -xC {_folder.FullName} --strip-components=1";
        await RunAsync("sh", "-ec", archive);

        // This is the upgrade step that the changelog has for programs.
        await RunAsync("sed", "-i", "s/net10.0/net11.0/", $"{Example}/PageTests.csproj");
        var pages = await RunAsync("git", ["-C", Repository(), "show", .. PagesWithBlocks.Select(page => $"{LastRelease}:{page}")]);
        var blocks = Regex.Matches(pages, @"```csharp\n((?:using [\w.]+;\n)*)(.*?)```", RegexOptions.Singleline);
        File.WriteAllText($"{Example}/Block.cs", BlockContext);
        foreach (var (number, block) in blocks.Index())
        {
            var test = $$"""
                {{block.Groups[1]}}
                public sealed class Block{{number}}(TemporaryLabFixture fixture) : Block(fixture)
                {
                    protected override async System.Threading.Tasks.Task RunAsync(CancellationToken cancellation) { {{block.Groups[2]}} }
                }
                """;
            File.WriteAllText($"{Example}/Block{number}.cs", test);
        }

        // The blocks name /usr/local/bin/swarm and let their labs pull images, so they get a directory and a network of their own.
        var script = $"""
            mount -t tmpfs tmpfs /usr/local/bin; ln -s "$SWARM_BINARY" /usr/local/bin/swarm; ip link set lo up
            for file in chaos.yaml compose.yaml; do sed s/web/db/ {Example}/../two-replicas/$file >/usr/local/bin/$file; done
            exec dotnet {await BuildExampleAsync()} --ansi off
            """;
        Assert.Contains("succeeded: 10\n", await RunAsync("unshare", "--mount", "--net", "sh", "-ec", script));
    }

    /// <summary>Packs the libraries, builds the example with them, and returns its assembly.</summary>
    private async Task<string> BuildExampleAsync()
    {
        var (root, feed) = (Repository(), Path.Combine(_folder.FullName, "feed"));
        await RunAsync(
            "dotnet",
            "pack",
            $"{root}/Swarm.sln",
            "--no-build",
            "--configuration=Release",
            "--output",
            feed,
            $"-p:PackageVersion={Version}"
        );
        ZipFile.ExtractToDirectory($"{feed}/Swarm.Client.{Version}.nupkg", $"{_folder.FullName}/client");
        Assert.Contains($"\"Swarm.Contracts\" version=\"[{Version}]\"", File.ReadAllText($"{_folder.FullName}/client/Swarm.Client.nuspec"));
        Assert.Contains("<summary>", File.ReadAllText($"{_folder.FullName}/client/lib/net11.0/Swarm.Client.xml"));

        // Other packages come from this machine's cache, which must not keep those of the test.
        var cache = (await RunAsync("dotnet", "nuget", "locals", "global-packages", "--list")).Split(": ")[^1];
        await RunAsync(
            "dotnet",
            "build",
            Example,
            "--disable-build-servers",
            $"-p:RestoreAdditionalProjectSources={feed}",
            $"-p:RestorePackagesPath={_folder.FullName}/packages",
            $"-p:RestoreAdditionalProjectFallbackFolders={cache}",
            "-p:NuGetAudit=false"
        );
        return $"{Example}/bin/Debug/net11.0/PageTests.dll";
    }

    private static async Task<string> RunAsync(string program, params string[] arguments)
    {
        var result = await Shell.RunAsync(program, arguments, ("SWARM_BINARY", LabFixture.Binary));
        var firstFailure = result.Output.Split('\n').SkipWhile(line => !line.StartsWith("failed ", StringComparison.Ordinal)).Take(4);
        Assert.True(result.ExitCode == 0, $"{string.Join('\n', firstFailure)}\n{result}");
        return result.Output;
    }

    private static string Repository([CallerFilePath] string file = "") => Path.GetFullPath(Path.Combine(file, "../../.."));
}
