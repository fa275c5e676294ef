using Swarm.Engine.Init;

namespace Swarm.Engine.Tests.Containers;

public sealed class InitProgramTests : IDisposable
{
    private const int Containers = 8;

    private readonly string _dataRoot = Directory.CreateTempSubdirectory("init-").FullName;

    public void Dispose() => Directory.Delete(_dataRoot, recursive: true);

    [Fact]
    public async Task First_containers_of_a_node_can_start_at_the_same_time()
    {
        using var together = new Barrier(Containers);
        var starts = Enumerable.Range(0, Containers).Select(_ => Task.Factory.StartNew(Start, TaskCreationOptions.LongRunning));
        var path = Assert.Single((await Task.WhenAll(starts)).Distinct());
        Assert.Equal([path], Directory.GetFiles(Path.GetDirectoryName(path)!));
        Assert.True(File.GetUnixFileMode(path).HasFlag(UnixFileMode.OtherExecute));

        string Start()
        {
            together.SignalAndWait();
            return InitProgram.ExtractBuiltIn(_dataRoot);
        }
    }
}
