using Swarm.Linux;

namespace Swarm.Networking.Tests;

/// <summary>Creates network namespaces for one test in a temporary folder, and deletes them after it.</summary>
public sealed class Namespaces : IDisposable
{
    private readonly List<NetworkNamespace> _open = [];

    public string Folder { get; } = Directory.CreateTempSubdirectory("swnet-").FullName;

    public NetworkNamespace Add(string name)
    {
        Requires.Root();
        Requires.Programs("nft", "ip");
        var ns = NetworkNamespace.Create(Path.Combine(Folder, name));
        _open.Add(ns);
        return ns;
    }

    public void Dispose()
    {
        foreach (var ns in _open)
        {
            ns.Dispose();
        }

        foreach (var file in Directory.EnumerateFiles(Folder, "*", SearchOption.AllDirectories))
        {
            NetworkNamespace.Delete(file);
        }

        Directory.Delete(Folder, recursive: true);
    }
}
