namespace Swarm.Cli.Tests;

public sealed class ClientConfigurationTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("pruneFilters")]
    [InlineData("PruneFilters")]
    public void Setting_is_read_in_any_case(string key)
    {
        File.WriteAllText(Path.Combine(_folder.FullName, "config.json"), $$"""{"{{key}}":["label!=keep"]}""");
        Assert.Equal(["label!=keep"], ClientConfiguration.Load(_folder.FullName, Assert.Fail).PruneFilters);
    }
}
