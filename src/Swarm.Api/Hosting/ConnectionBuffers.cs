using System.Buffers;
using Microsoft.AspNetCore.Connections;

namespace Swarm.Api.Hosting;

/// <summary>
/// The buffers of the API's connections. Kestrel's own have 4 KiB, so a build context or an image would take a system call for
/// every 4 KiB. An idle connection holds no buffer.
/// </summary>
internal sealed class ConnectionBuffers : MemoryPool<byte>, IMemoryPoolFactory<byte>
{
    public override int MaxBufferSize => 32 * 1024;

    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => this;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1) => Shared.Rent(Math.Max(minBufferSize, MaxBufferSize));

    protected override void Dispose(bool disposing) { }
}
