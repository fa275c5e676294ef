using System.Buffers;
using Microsoft.AspNetCore.Connections;

namespace Swarm.Security.Strangers;

/// <summary>Provides all buffers of a Kestrel server, and counts them against its share.</summary>
internal sealed class CountedBuffers(FairShare share) : MemoryPool<byte>, IMemoryPoolFactory<byte>
{
    /// <summary>The size of a TLS record.</summary>
    private const int MinBufferSize = 16 << 10;

    /// <summary>A pipe would take larger buffers from elsewhere, and they would not count.</summary>
    public override int MaxBufferSize => int.MaxValue;

    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => this;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        var array = ArrayPool<byte>.Shared.Rent(Math.Max(minBufferSize, MinBufferSize));
        share.Buffer(array.Length);
        return new Buffer(share, array);
    }

    protected override void Dispose(bool disposing) { }

    private sealed class Buffer(FairShare share, byte[] array) : IMemoryOwner<byte>
    {
        private byte[]? _array = array;

        /// <summary>A pipe that is never completed keeps its buffers. They must not count forever.</summary>
        ~Buffer() => share.Buffer(-Memory.Length);

        public Memory<byte> Memory => _array;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _array, null) is { } rented)
            {
                share.Buffer(-rented.Length);
                ArrayPool<byte>.Shared.Return(rented);
            }

            GC.SuppressFinalize(this);
        }
    }
}
