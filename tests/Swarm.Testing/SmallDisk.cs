using Swarm.Linux;

namespace Swarm.Testing;

/// <summary>A separate file system that can be filled completely.</summary>
public sealed class SmallDisk : IDisposable
{
    private const string Filler = "filler";

    public SmallDisk(int kibibytes)
    {
        Requires.Root();
        Folder = Directory.CreateTempSubdirectory("agent-disk-").FullName;
        MountNamespace.MountNew("tmpfs", "tmpfs", Folder, $"size={kibibytes}k");
    }

    public string Folder { get; }

    public void Fill()
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.Append,
            Access = FileAccess.Write,
            BufferSize = 0,
        };
        using var file = new FileStream(Path.Combine(Folder, Filler), options);
        try
        {
            while (true)
            {
                file.Write(new byte[4096]);
            }
        }
        catch (IOException full) when (LinuxError.IsNoSpace(full))
        {
            // The disk is full now.
        }
    }

    public void Free() => File.Delete(Path.Combine(Folder, Filler));

    public void Dispose()
    {
        MountNamespace.DetachLazy(Folder);
        Directory.Delete(Folder);
    }
}
