using System.Runtime.CompilerServices;
using Swarm.Lab;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd;

/// <summary>Uses the NuGet packages as another project does.</summary>
[Trait(Needs.Name, Needs.Tools)]
public sealed class LibraryPackageTests : IAsyncLifetime
{
    private static readonly string[] LabsOfExamples = ["page-tests"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-e2e-packages-");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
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
        var (root, feed) = (Repository(), Path.Combine(_folder.FullName, "feed"));
        await RunAsync("dotnet", "pack", $"{root}/Swarm.sln", "--no-build", "--configuration=Release", "--output", feed);
        await RunAsync("cp", "--recursive", $"{root}/chaos/examples", _folder.FullName);

        // Other packages come from this machine's cache, which must not keep those of the test.
        var cache = (await RunAsync("dotnet", "nuget", "locals", "global-packages", "--list")).Split(": ")[^1];
        var example = $"{_folder.FullName}/examples/xunit";
        await RunAsync(
            "dotnet",
            "build",
            example,
            "--disable-build-servers",
            $"-p:RestoreAdditionalProjectSources={feed}",
            $"-p:RestorePackagesPath={_folder.FullName}/packages",
            $"-p:RestoreAdditionalProjectFallbackFolders={cache}",
            "-p:NuGetAudit=false"
        );
        Assert.Matches("Passed: +2,", await RunAsync("dotnet", "test", $"{example}/bin/Debug/net10.0/PageTests.dll"));
    }

    private static async Task<string> RunAsync(string program, params string[] arguments)
    {
        var result = await Shell.RunAsync(program, arguments, ("SWARM_BINARY", LabFixture.Binary));
        Assert.True(result.ExitCode == 0, result.ToString());
        return result.Output;
    }

    private static string Repository([CallerFilePath] string file = "") => Path.GetFullPath(Path.Combine(file, "../../.."));
}
