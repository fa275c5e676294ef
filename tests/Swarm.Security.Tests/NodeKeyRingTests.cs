using System.Security.Cryptography;
using Swarm.Model;
using Swarm.Security.Certificates;
using Swarm.Security.Keys;

namespace Swarm.Security.Tests;

/// <summary>
/// Tests the node's secrets on disk, locked and unlocked, including the states left by a crash after any write.
/// </summary>
public sealed class NodeKeyRingTests : IDisposable
{
    private static readonly NodeIdentity Manager = new("node1", NodeRole.Manager, "cluster1");
    private readonly TestFolder _disk = new();
    private readonly RootCertificate _root = RootCertificate.Create(TimeProvider.System);
    private readonly UnlockKey _first = UnlockKey.Generate();
    private readonly UnlockKey _second = UnlockKey.Generate();

    public void Dispose()
    {
        _disk.Dispose();
        _root.Dispose();
    }

    [Fact]
    public void An_unlocked_node_starts_without_an_unlock_key()
    {
        var made = Install(_disk.Folder);
        var ring = Load(_disk.Path, null)!;
        Assert.Equal(Manager, ring.Credentials.Identity);
        Assert.Equal(Bytes(made.DataKeys.Use()), Bytes(ring.DataKeys.Use()));
    }

    [Fact]
    public void Only_the_owner_can_access_the_files()
    {
        Install(_disk.Folder);
        foreach (var name in new[] { NodeLock.FileName, NodeCredentials.KeyFile, DataKeyFile.Name })
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Path.Combine(_disk.Path, name)));
        }
    }

    [Fact]
    public void A_locked_node_opens_only_with_its_unlock_key()
    {
        var ring = Install(_disk.Folder);
        var locked = 0;
        ring.Locked += () => locked++;
        ring.Follow(_first);
        ring.Follow(_first);
        ring.Follow(_second);
        ring.Follow(_first);
        Assert.Equal(1, locked);
        Assert.True(NodeLock.LoadOrCreate(_disk.Folder).IsLocked);
        Assert.Null(Load(_disk.Path, _second));
        Assert.Equal(Manager, Load(_disk.Path, _first)!.Credentials.Identity);
    }

    [Fact]
    public void An_unlocked_lock_still_rejects_a_wrong_key()
    {
        Install(_disk.Folder).Follow(_first);
        var nodeLock = NodeLock.LoadOrCreate(_disk.Folder);
        Assert.True(nodeLock.TryUnlock(_first));
        Assert.False(nodeLock.TryUnlock(_second));
        Assert.True(nodeLock.TryUnlock(_first));
    }

    [Fact]
    public void Secrets_of_a_locked_node_cannot_be_read()
    {
        Install(_disk.Folder).Follow(_first);
        var nodeLock = NodeLock.LoadOrCreate(_disk.Folder);
        Assert.Throws<InvalidOperationException>(() => NodeCredentials.Load(_disk.Folder, nodeLock));
        Assert.Throws<InvalidOperationException>(() => DataKeyFile.LoadOrCreate(_disk.Folder, nodeLock));
        Assert.Throws<InvalidOperationException>(() => nodeLock.Follow(null));
    }

    [Fact]
    public void Keys_from_before_the_locking_do_not_open_a_locked_node()
    {
        var ring = Install(_disk.Folder);
        var openLock = File.ReadAllBytes(Path.Combine(_disk.Path, NodeLock.FileName));
        var openKeys = Bytes(ring.DataKeys.Use());
        ring.Follow(_first);

        File.WriteAllBytes(Path.Combine(_disk.Path, NodeLock.FileName), openLock);
        Assert.Throws<CryptographicException>(() => NodeCredentials.Load(_disk.Folder, NodeLock.LoadOrCreate(_disk.Folder)));
        Assert.DoesNotContain(Bytes(ring.DataKeys.Use())[0], openKeys);
    }

    [Fact]
    public void Earlier_data_keys_are_kept_for_the_files_encrypted_under_them()
    {
        var ring = Install(_disk.Folder);
        var before = Bytes(ring.DataKeys.Use());
        ring.Follow(_first);
        Assert.Equal(before, Bytes(Load(_disk.Path, _first)!.DataKeys.Use())[1..]);
    }

    [Fact]
    public void Data_keys_that_were_never_used_do_not_accumulate()
    {
        var ring = Install(_disk.Folder);
        ring.DataKeys.Use();
        for (var i = 0; i < 3 * DataKeyFile.MaxKeys; i++)
        {
            ring.Follow(_first);
            ring.Follow(null);
        }

        Assert.Equal(2, ring.DataKeys.Use().Count);
    }

    [Fact]
    public void Old_data_keys_are_removed_once_unused_but_a_newer_key_is_kept()
    {
        var ring = Install(_disk.Folder);
        ring.DataKeys.Use();
        ring.Follow(_first);
        Assert.True(ring.DataKeys.HasOldKeys);
        var used = ring.DataKeys.Use()[0];
        ring.Follow(null);
        ring.Follow(_first);
        ring.DataKeys.ForgetOldKeys(used);
        Assert.Equal(2, ring.DataKeys.Use().Count);
        Assert.Equal(used.ToArray(), Bytes(Load(_disk.Path, _first)!.DataKeys.Use())[1]);
        ring.DataKeys.ForgetOldKeys(ring.DataKeys.Use()[0]);
        Assert.False(Load(_disk.Path, _first)!.DataKeys.HasOldKeys);
    }

    [Fact]
    public void A_data_key_in_use_is_never_removed()
    {
        var ring = Install(_disk.Folder);
        var first = Bytes(ring.DataKeys.Use())[0];
        for (var i = 0; i < 3 * DataKeyFile.MaxKeys; i++)
        {
            ring.Follow(_first);
            ring.DataKeys.Use();
            ring.Follow(null);
        }

        Assert.Equal(first, Bytes(Load(_disk.Path, null)!.DataKeys.Use())[^1]);
    }

    [Fact]
    public void Changing_the_unlock_key_writes_a_single_file()
    {
        var folder = _disk.Folder;
        var ring = Install(folder);
        ring.Follow(_first);
        var writes = new List<string>();
        folder.Written = writes.Add;
        ring.Follow(_second);
        Assert.Equal([NodeLock.FileName], writes);
        Assert.Null(Load(_disk.Path, _first));
        Assert.Equal(Manager, Load(_disk.Path, _second)!.Credentials.Identity);
    }

    [Fact]
    public void Disabling_the_lock_writes_a_single_file()
    {
        var folder = _disk.Folder;
        var ring = Install(folder);
        ring.Follow(_first);
        var writes = new List<string>();
        folder.Written = writes.Add;
        ring.Follow(null);
        Assert.Equal([NodeLock.FileName], writes);
        Assert.Equal(Manager, Load(_disk.Path, null)!.Credentials.Identity);
    }

    /// <summary>
    /// Guard: <see cref="NodeLock"/> keeps both sealing keys until everything is re-encrypted. Without this, the
    /// intermediate states open with neither key.
    /// </summary>
    [Fact]
    public void After_a_crash_during_locking_the_node_opens_with_the_unlock_key()
    {
        var folder = _disk.Folder;
        var ring = Install(folder);
        var before = Bytes(ring.DataKeys.Use());
        using var crashes = new TestFolder();
        var states = new List<string>();
        folder.Written = name => states.Add(Copy(crashes, name));
        ring.Follow(_first);
        folder.Written = null;

        Assert.True(states.Count >= 4);
        foreach (var state in states)
        {
            Assert.Null(Load(state, null));
            var found = Load(state, _first)!;
            Assert.Equal(Manager, found.Credentials.Identity);
            Assert.Equal(before[^1], Bytes(found.DataKeys.Use())[^1]);
            Assert.False(found.NodeLock.HasOldKeys);
            Assert.Equal(Manager, Load(state, _first)!.Credentials.Identity);
        }
    }

    [Fact]
    public void After_a_crash_during_a_certificate_renewal_a_locked_node_is_usable()
    {
        var folder = _disk.Folder;
        var ring = Install(folder);
        ring.Follow(_first);
        using var crashes = new TestFolder();
        var states = new List<string>();
        folder.Written = name => states.Add(Copy(crashes, name));
        using var next = RootCertificate.Create(TimeProvider.System);
        using var key = new NodeKey();
        var certificate = next.IssueNodeCertificate(key.CreateRequest(), Manager, TimeSpan.FromDays(1), TimeProvider.System);
        ring.Credentials.Replace(key, certificate, next.Pem);
        Assert.True(states.Count >= 5);
        foreach (var state in states)
        {
            Assert.Equal(Manager, Load(state, _first)!.Credentials.Identity);
        }

        Assert.Equal(next.Digest, Load(_disk.Path, _first)!.Credentials.Current.Issuer!.Digest);
    }

    [Fact]
    public void Plain_text_files_of_older_versions_are_read_and_encrypted_when_the_node_is_locked()
    {
        var plain = InstallPlain(_disk.Folder);
        var dataKey = RandomNumberGenerator.GetBytes(DataKeyFile.KeySize);
        _disk.Folder.Write(DataKeyFile.Name, dataKey);
        var ring = Load(_disk.Path, null)!;
        Assert.Equal(plain.Identity, ring.Credentials.Identity);
        Assert.Equal(dataKey, Assert.Single(Bytes(ring.DataKeys.Use())));

        ring.Follow(_first);
        Assert.DoesNotContain(
            "-----BEGIN PRIVATE KEY",
            File.ReadAllText(Path.Combine(_disk.Path, NodeCredentials.KeyFile)),
            StringComparison.Ordinal
        );
        Assert.False(File.ReadAllBytes(Path.Combine(_disk.Path, DataKeyFile.Name)).AsSpan().IndexOf(dataKey) >= 0);
        Assert.Equal(Manager, Load(_disk.Path, _first)!.Credentials.Identity);
    }

    [Theory]
    [InlineData(NodeLock.FileName)]
    [InlineData(DataKeyFile.Name)]
    public void A_damaged_file_cannot_be_loaded_and_is_not_modified(string name)
    {
        Install(_disk.Folder);
        File.WriteAllText(Path.Combine(_disk.Path, name), "not a key");
        Assert.Throws<InvalidDataException>(() => Load(_disk.Path, null));
        Assert.Equal("not a key", File.ReadAllText(Path.Combine(_disk.Path, name)));
    }

    [Fact]
    public void Data_encrypted_for_one_purpose_cannot_be_decrypted_for_another()
    {
        var nodeLock = NodeLock.LoadOrCreate(_disk.Folder);
        var encrypted = nodeLock.Seal("one", [1, 2, 3]);
        Assert.Equal([1, 2, 3], nodeLock.Open("one", encrypted)!);
        Assert.Null(nodeLock.Open("two", encrypted));
        encrypted[^1] ^= 1;
        Assert.Null(nodeLock.Open("one", encrypted));
    }

    private NodeKeyRing Install(NodeDirectory folder)
    {
        var nodeLock = NodeLock.LoadOrCreate(folder);
        using var key = new NodeKey();
        return NodeKeyRing.Open(folder, nodeLock, NodeCredentials.Install(folder, key, Issue(key), _root.Pem, nodeLock));
    }

    private NodeCredentials InstallPlain(NodeDirectory folder)
    {
        using var key = new NodeKey();
        return NodeCredentials.Install(folder, key, Issue(key), _root.Pem);
    }

    private string Issue(NodeKey key) =>
        _root.IssueNodeCertificate(key.CreateRequest(), Manager, TimeSpan.FromDays(1), TimeProvider.System);

    /// <summary>
    /// Loads the secrets like a starting daemon. Returns <c>null</c> if the key does not unlock the node.
    /// </summary>
    private static NodeKeyRing? Load(string path, UnlockKey? key)
    {
        var folder = new NodeDirectory(path);
        var nodeLock = NodeLock.LoadOrCreate(folder);
        return nodeLock.IsLocked && (key is null || !nodeLock.TryUnlock(key))
            ? null
            : NodeKeyRing.Open(folder, nodeLock, NodeCredentials.Load(folder, nodeLock)!);
    }

    private string Copy(TestFolder to, string name)
    {
        var copy = Directory.CreateDirectory(Path.Combine(to.Path, $"{Directory.GetDirectories(to.Path).Length}-{name}")).FullName;
        foreach (var file in Directory.GetFiles(_disk.Path))
        {
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        }

        return copy;
    }

    private static List<byte[]> Bytes(IEnumerable<ReadOnlyMemory<byte>> keys) => [.. keys.Select(key => key.ToArray())];
}
