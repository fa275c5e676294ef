using System.Runtime.InteropServices;

namespace Swarm.Linux;

/// <summary>A character or block device, read with statx(2); see inode(7).</summary>
/// <param name="Mode">Permission bits only.</param>
public readonly partial record struct DeviceNode(bool IsBlock, uint Major, uint Minor, int Mode, uint Uid, uint Gid)
{
    private const int CurrentDirectory = -100,
        StatxSize = 256,
        UidOffset = 20,
        GidOffset = 24,
        ModeOffset = 28,
        MajorOffset = 128,
        MinorOffset = 132;
    private const int Kind = 0xF000,
        Character = 0x2000,
        Block = 0x6000,
        Pipe = 0x1000,
        Socket = 0xC000,
        Permissions = 0b111_111_111;
    private const uint BasicStats = 0x7FF;

    /// <summary>
    /// Reads a device node, following symbolic links. Returns <c>null</c> if the path is not a device.
    /// </summary>
    public static DeviceNode? Of(string path)
    {
        Span<byte> buffer = stackalloc byte[StatxSize];
        if (!TryRead(path, buffer))
        {
            return null;
        }

        var mode = MemoryMarshal.Read<ushort>(buffer[ModeOffset..]);
        return (mode & Kind) is Character or Block
            ? new DeviceNode(
                (mode & Kind) == Block,
                MemoryMarshal.Read<uint>(buffer[MajorOffset..]),
                MemoryMarshal.Read<uint>(buffer[MinorOffset..]),
                mode & Permissions,
                MemoryMarshal.Read<uint>(buffer[UidOffset..]),
                MemoryMarshal.Read<uint>(buffer[GidOffset..])
            )
            : null;
    }

    /// <summary>Names what a path leads to. Returns <c>null</c> for a regular file, a directory, or nothing.</summary>
    public static string? SpecialKindOf(string path)
    {
        Span<byte> buffer = stackalloc byte[StatxSize];
        return (TryRead(path, buffer) ? MemoryMarshal.Read<ushort>(buffer[ModeOffset..]) & Kind : 0) switch
        {
            Character or Block => "a device",
            Pipe => "a pipe",
            Socket => "a socket",
            _ => null,
        };
    }

    private static unsafe bool TryRead(string path, Span<byte> buffer)
    {
        buffer.Clear();
        fixed (byte* p = buffer)
        {
            return path.Length > 0
                && !path.Contains('\0', StringComparison.Ordinal)
                && statx(CurrentDirectory, path, 0, BasicStats, p) == 0;
        }
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static unsafe partial int statx(int directory, string path, int flags, uint mask, byte* buffer);
}
