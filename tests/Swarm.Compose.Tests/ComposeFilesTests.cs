using Swarm.Compose.Loading;

namespace Swarm.Compose.Tests;

public sealed class ComposeFilesTests : IDisposable
{
    private readonly Files _files = new Files().With("docker-compose.yml", "").With("docker-compose.override.yml", "").With("src/a", "");

    public void Dispose() => _files.Dispose();

    [Fact]
    public void File_is_found_in_a_parent()
    {
        File.Delete($"{_files.Root}/docker-compose.override.yml");
        Assert.Equal(
            ["docker-compose.yml"],
            ComposeFiles.Complete(_files.Options with { WorkingFolder = $"{_files.Root}/src" }).Files.Select(Path.GetFileName)
        );
    }

    [Fact]
    public void Override_that_was_not_named_is_refused_with_both_choices() =>
        Assert.EndsWith(
            "command:\n  -c docker-compose.yml\n  -c docker-compose.yml -c docker-compose.override.yml",
            Files.ErrorOf(() => ComposeFiles.Complete(_files.Options)),
            StringComparison.Ordinal
        );

    [Fact]
    public void Variable_names_the_files_unless_the_command_does()
    {
        _files.With(".env", "COMPOSE_FILE=a.yml:b.yml");
        Assert.Equal(["a.yml", "b.yml"], ComposeFiles.Complete(_files.Options).Files);
        Assert.Equal(["c.yml"], ComposeFiles.Complete(_files.Options with { Files = ["c.yml"] }).Files);
    }
}
