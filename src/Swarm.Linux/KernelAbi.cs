using System.Runtime.InteropServices;

namespace Swarm.Linux;

/// <summary>
/// The constants and layouts of the kernel that differ between x86-64 and arm64. System calls are made through libc, or have
/// numbers from 424 on, which are the same on both.
/// </summary>
/// <param name="OpenDirectory">O_DIRECTORY.</param>
/// <param name="OpenNoFollow">O_NOFOLLOW.</param>
/// <param name="EpollDataOffset">Offset of the data, the last 8 bytes of struct epoll_event. Only x86-64 packs it.</param>
public sealed record KernelAbi(int OpenDirectory, int OpenNoFollow, int EpollDataOffset)
{
    public static KernelAbi X64 { get; } = new(0x1_0000, 0x2_0000, 4);

    public static KernelAbi Arm64 { get; } = new(0x4000, 0x8000, 8);

    public static KernelAbi Current { get; } = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? Arm64 : X64;

    /// <summary>O_TMPFILE.</summary>
    public int OpenUnnamed => 0x40_0000 | OpenDirectory;

    public int EpollEventSize => EpollDataOffset + sizeof(long);
}
