using System.Collections.Concurrent;
using System.Collections.Immutable;
using MessagePack;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Rpc.Dispatch;

namespace Swarm.Daemon.Networks;

/// <summary>
/// Stores the attachments of this node's standalone containers to cluster networks, one file each. A restarted daemon
/// reports them to the managers.
/// </summary>
internal sealed class LocalAttachments
{
    private readonly string _folder;
    private readonly Lock _writing = new();
    private readonly ConcurrentDictionary<Pending, ContainerAttachment> _pending = new();
    private volatile ImmutableDictionary<(string ContainerId, string NetworkId), ContainerAttachment> _all;

    public LocalAttachments(string folder)
    {
        _folder = folder;
        Directory.CreateDirectory(folder);
        _all = Load().ToImmutableDictionary(attachment => (attachment.ContainerId, attachment.NetworkId));
    }

    public ImmutableArray<ContainerAttachment> All => [.. _all.Values];

    /// <summary>What a new session reports. The pending ones are read first, so that none is missed while it is being stored.</summary>
    public ImmutableArray<ContainerAttachment> Reported =>
        [.. _pending.Values.Concat(All).DistinctBy(attachment => (attachment.ContainerId, attachment.NetworkId))];

    public Pending Begin() => new(this);

    public ContainerAttachment? Of(string containerId, string networkId) => _all.GetValueOrDefault((containerId, networkId));

    public IEnumerable<ContainerAttachment> Of(string containerId) =>
        _all.Values.Where(attachment => attachment.ContainerId == containerId);

    public void Put(ContainerAttachment attachment)
    {
        lock (_writing)
        {
            DurableFile.Write(PathOf(attachment), Codec.Serialize(attachment));
            _all = _all.SetItem((attachment.ContainerId, attachment.NetworkId), attachment);
        }
    }

    public void Remove(ContainerAttachment attachment)
    {
        lock (_writing)
        {
            File.Delete(PathOf(attachment));
            _all = _all.Remove((attachment.ContainerId, attachment.NetworkId));
        }
    }

    /// <summary>
    /// Removes attachments of containers that exited while the daemon was down. The next session reports this to the
    /// managers.
    /// </summary>
    public void Retain(IReadOnlySet<string> running)
    {
        foreach (var attachment in All.Where(attachment => !running.Contains(attachment.ContainerId)))
        {
            Remove(attachment);
        }
    }

    private string PathOf(ContainerAttachment attachment) => Path.Combine(_folder, $"{attachment.ContainerId}.{attachment.NetworkId}");

    /// <summary>
    /// Deletes unreadable files. They are temporary files of interrupted writes, or from another version, and nothing
    /// depends on them.
    /// </summary>
    private IEnumerable<ContainerAttachment> Load()
    {
        foreach (var path in Directory.GetFiles(_folder).Where(OwnNames.IsAttachment))
        {
            ContainerAttachment? attachment = null;
            try
            {
                attachment = Codec.Deserialize<ContainerAttachment>(File.ReadAllBytes(path));
            }
            catch (MessagePackSerializationException) { }

            if (attachment is { ContainerId.Length: > 0 } && PathOf(attachment) == path)
            {
                yield return attachment;
            }
            else
            {
                File.Delete(path);
            }
        }
    }

    /// <summary>An attachment that this node is still setting up. Sessions report it until it is disposed.</summary>
    internal sealed class Pending(LocalAttachments owner) : IDisposable
    {
        public void Set(ContainerAttachment attachment) => owner._pending[this] = attachment;

        public void Dispose() => owner._pending.TryRemove(this, out _);
    }
}
