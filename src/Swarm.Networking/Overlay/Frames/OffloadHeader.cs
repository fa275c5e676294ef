using System.Runtime.InteropServices;

namespace Swarm.Networking.Overlay.Frames;

/// <summary>Precedes each frame of a TAP link with offloads, and says what is left to do (struct virtio_net_hdr).</summary>
/// <param name="HeaderBytes">A hint for the kernel, which is not reliable in the frames that come from it.</param>
/// <param name="SegmentBytes">The payload of each TCP segment but the last.</param>
/// <param name="ChecksumStart">The unfinished checksum covers the frame from here.</param>
/// <param name="ChecksumOffset">Its field, counted from <paramref name="ChecksumStart"/>.</param>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct OffloadHeader(
    byte Flags,
    Segmentation Segmentation,
    ushort HeaderBytes,
    ushort SegmentBytes,
    ushort ChecksumStart,
    ushort ChecksumOffset
)
{
    public const int Size = 10;

    /// <summary>The flag for a checksum field that holds only the sum of the pseudo-header.</summary>
    public const byte UnfinishedChecksum = 1;

    public bool NeedsChecksum => (Flags & UnfinishedChecksum) != 0;
}

internal enum Segmentation : byte
{
    None = 0,
    Tcp4 = 1,
    Tcp6 = 4,
}
