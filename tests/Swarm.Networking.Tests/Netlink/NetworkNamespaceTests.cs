using System.Diagnostics;
using System.Net.NetworkInformation;
using Swarm.Linux;

namespace Swarm.Networking.Tests.Netlink;

public sealed class NetworkNamespaceTests : IDisposable
{
    private readonly Namespaces _namespaces = new();

    public NetworkNamespaceTests() => Requires.Root();

    public void Dispose() => _namespaces.Dispose();

    [Fact]
    public void New_namespace_has_only_a_loopback_link()
    {
        var links = _namespaces
            .Add("a")
            .Run(() => File.ReadAllLines("/proc/thread-self/net/dev").Skip(2).Select(line => line.Split(':')[0].Trim()));
        Assert.Equal(["lo"], links);
    }

    [Fact]
    public void Running_in_a_namespace_does_not_move_the_calling_thread()
    {
        var before = Identity();
        var inside = _namespaces.Add("a").Run(Identity);
        Assert.NotEqual(before, inside);
        Assert.Equal(before, Identity());
    }

    [Fact]
    public void Namespace_outlives_its_handle_and_opens_by_its_path()
    {
        var path = Path.Combine(_namespaces.Folder, "kept");
        string first;
        using (var ns = NetworkNamespace.Create(path))
        {
            first = ns.Run(Identity);
        }

        using var again = NetworkNamespace.Open(path);
        Assert.Equal(first, again.Run(Identity));
    }

    [Fact]
    public void Process_is_started_in_the_namespace()
    {
        var ns = _namespaces.Add("a");
        using var process = ns.Start(new ProcessStartInfo("readlink", ["/proc/self/ns/net"]) { RedirectStandardOutput = true });
        Assert.Equal(ns.Run(Identity), process.StandardOutput.ReadToEnd().Trim());
        process.WaitForExit();
    }

    [Fact]
    public void Deleting_removes_the_file_and_can_be_repeated()
    {
        var path = Path.Combine(_namespaces.Folder, "gone");
        NetworkNamespace.Create(path).Dispose();
        Assert.True(NetworkNamespace.Delete(path));
        Assert.False(NetworkNamespace.Delete(path));
        Assert.False(File.Exists(path));
        Assert.Throws<IOException>(() => NetworkNamespace.Open(path));
    }

    [Fact]
    public void File_without_a_namespace_is_reused()
    {
        var path = Path.Combine(_namespaces.Folder, "half");
        File.WriteAllText(path, "");
        Assert.False(NetworkNamespace.IsNamespace(path));
        NetworkNamespace.Create(path).Dispose();
        Assert.True(NetworkNamespace.IsNamespace(path));
    }

    [Fact]
    public void File_hidden_by_another_mount_can_be_reused()
    {
        var folder = Directory.CreateDirectory(Path.Combine(_namespaces.Folder, "covered")).FullName;
        var path = Path.Combine(folder, "ns");
        NetworkNamespace.Create(path).Dispose();
        MountNamespace.MakeShared(folder);
        try
        {
            Assert.False(NetworkNamespace.IsNamespace(path));
            Assert.True(NetworkNamespace.Delete(path));
            NetworkNamespace.Create(path).Dispose();
            Assert.True(NetworkNamespace.IsNamespace(path));
            Assert.True(NetworkNamespace.Delete(path));
        }
        finally
        {
            MountNamespace.DetachLazy(folder);
            NetworkNamespace.Delete(path);
        }
    }

    [Fact]
    public void Exception_in_a_namespace_reaches_the_caller()
    {
        var ns = _namespaces.Add("a");
        Assert.Throws<NetworkInformationException>(() => ns.Run(() => throw new NetworkInformationException()));
    }

    private static string Identity() => new FileInfo("/proc/thread-self/ns/net").LinkTarget!;
}
