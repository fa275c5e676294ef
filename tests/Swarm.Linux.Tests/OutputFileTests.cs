namespace Swarm.Linux.Tests;

public sealed class OutputFileTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-output-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Link_to_a_file_resolves_to_that_file_even_if_it_is_new()
    {
        var (link, file) = (Path.Combine(_folder.FullName, "link"), Path.Combine(_folder.FullName, "file"));
        File.CreateSymbolicLink(link, "file");
        Assert.Equal((file, file), (OutputFile.Resolve(link), OutputFile.Resolve(file)));
    }

    [Fact]
    public void Link_to_a_pipe_is_refused()
    {
        var (read, write) = FileDescriptors.Pipe();
        var link = File.CreateSymbolicLink(Path.Combine(_folder.FullName, "stdout"), $"/proc/self/fd/{write}").FullName;
        var refusal = Record.Exception(() => OutputFile.Resolve(link));
        Array.ForEach([read, write], FileDescriptors.Close);
        Assert.Equal($"invalid output path: \"{link}\" must be a directory or a regular file: got a pipe", refusal?.Message);
    }
}
