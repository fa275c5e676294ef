using System.Buffers.Binary;
using System.IO.Hashing;
using System.Net;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using Swarm.Linux;

namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// Stores the applied membership durably: the log index of its entry (little-endian 64-bit), an XxHash3 of the other
/// fields, and the node IDs. The log's applier and a received snapshot may save one at the same time.
/// </summary>
internal sealed class MemberStorage(string path) : IClusterConfigurationStorage<EndPoint>
{
    private const int HeaderSize = 16;
    private readonly Lock _saving = new();
    private volatile Saved _saved = Load(path);

    public event Func<IClusterConfiguration<EndPoint>, CancellationToken, ValueTask>? ConfigurationChanged;

    internal MemberSet Members => _saved.Members;

    internal Saved Latest => _saved;

    internal void Found(string nodeId) => Save(new Saved(new MemberSet([nodeId]), 0));

    /// <summary>
    /// Replaces all memberships up to the end of the log with this node as the only member. Does nothing if it is
    /// already the only member.
    /// </summary>
    internal void Recover(string nodeId, long lastIndex)
    {
        if (_saved.Members.NodeIds is not [var only] || only != nodeId || _saved.Index < lastIndex)
        {
            Save(new Saved(new MemberSet([nodeId]), lastIndex));
        }
    }

    /// <summary>Saves a membership unless a newer one is already saved.</summary>
    public async ValueTask<bool> SaveConfigurationAsync<TConfiguration>(
        TConfiguration configuration,
        long configurationVersion,
        CancellationToken token
    )
        where TConfiguration : IDataTransferObject
    {
        var members = MemberSet.Parse(await configuration.ToByteArrayAsync(token: token));
        lock (_saving)
        {
            if (configurationVersion <= _saved.Index && _saved.Members.NodeIds.Count > 0)
            {
                return false;
            }

            Save(new Saved(members, configurationVersion));
        }

        if (ConfigurationChanged is { } changed)
        {
            await changed(members, token);
        }

        return true;
    }

    public ValueTask<IClusterConfiguration<EndPoint>> LoadConfigurationAsync(CancellationToken token) => new(_saved.Members);

    ValueTask<(IDataTransferObject Configuration, long Version)> IClusterConfigurationStorage.LoadConfigurationAsync(
        CancellationToken token
    )
    {
        var saved = _saved;
        return new((saved.Members, saved.Index));
    }

    public void Dispose() { }

    private static Saved Load(string path)
    {
        if (!File.Exists(path))
        {
            return new Saved(new MemberSet([]), 0);
        }

        var bytes = File.ReadAllBytes(path);
        if (bytes.Length < HeaderSize || XxHash3.HashToUInt64(Checked(bytes)) != BinaryPrimitives.ReadUInt64LittleEndian(bytes.AsSpan(8)))
        {
            throw new InvalidDataException("file \"members\" is damaged");
        }

        return new Saved(MemberSet.Parse(bytes.AsSpan(HeaderSize)), BinaryPrimitives.ReadInt64LittleEndian(bytes));
    }

    private void Save(Saved saved)
    {
        var bytes = new byte[HeaderSize + saved.Members.Bytes.Length];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, saved.Index);
        saved.Members.Bytes.CopyTo(bytes.AsSpan(HeaderSize));
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(8), XxHash3.HashToUInt64(Checked(bytes)));
        DurableFile.Write(path, bytes);
        _saved = saved;
    }

    /// <summary>Returns everything except the hash itself.</summary>
    private static byte[] Checked(ReadOnlySpan<byte> bytes) => [.. bytes[..8], .. bytes[HeaderSize..]];

    internal sealed record Saved(MemberSet Members, long Index);
}
