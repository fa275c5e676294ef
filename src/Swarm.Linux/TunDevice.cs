using System.Runtime.InteropServices;
using System.Text;

namespace Swarm.Linux;

/// <summary>
/// A TUN or TAP interface (Documentation/networking/tuntap.rst): each read returns one IP packet (TUN) or Ethernet frame
/// (TAP) sent to it, and each written one arrives through it. It belongs to the network namespace of the thread that
/// opens it, and disappears when it is closed.
/// </summary>
public sealed unsafe partial class TunDevice : IDisposable
{
    public const string Path = "/dev/net/tun";

    /// <summary>Why this process cannot create interfaces, or <c>null</c> if it can.</summary>
    public static string? Problem =>
        !File.Exists(Path) ? $"{Path} is missing (modprobe tun)"
        : !FileDescriptors.IsWritable(Path) ? $"this user may not open {Path}"
        : null;
    private const nuint SetInterface = 0x400454ca, // TUNSETIFF
        SetOffloads = 0x400454d0; // TUNSETOFFLOAD
    private const nuint ChecksumsAndTcpSegments = 0x1 | 0x2 | 0x4; // TUN_F_CSUM, TUN_F_TSO4, TUN_F_TSO6
    private const short Packets = 0x0001, // IFF_TUN
        Frames = 0x0002, // IFF_TAP
        WithoutHeader = 0x1000, // IFF_NO_PI
        WithOffloadHeader = 0x4000; // IFF_VNET_HDR
    private const int RequestBytes = 40,
        NameBytes = 16; // struct ifreq, netdevice(7)

    private TunDevice(int descriptor) => Descriptor = descriptor;

    /// <summary>The descriptor, in non-blocking mode.</summary>
    public int Descriptor { get; private set; }

    /// <param name="isEthernet">Creates a TAP interface, which can be a port of a bridge.</param>
    /// <exception cref="IOException"><see cref="Path"/> does not exist, or the kernel refuses.</exception>
    public static TunDevice Open(string name, bool isEthernet = false) => Create(name, isEthernet ? Frames : Packets);

    /// <summary>
    /// Creates a TAP interface whose frames follow a struct virtio_net_hdr. They may be large TCP segments, and lack their checksum.
    /// </summary>
    /// <inheritdoc cref="Open" path="/exception"/>
    public static TunDevice OpenWithOffloads(string name)
    {
        var device = Create(name, Frames | WithOffloadHeader);
        _ = ioctl(device.Descriptor, SetOffloads, (void*)ChecksumsAndTcpSegments); // a kernel that refuses does this work itself
        return device;
    }

    private static TunDevice Create(string name, short flags)
    {
        var device = new TunDevice(FileDescriptors.Open(Path, FileDescriptors.ReadWrite | FileDescriptors.NonBlocking));
        Span<byte> request = stackalloc byte[RequestBytes];
        request.Clear();
        Encoding.ASCII.GetBytes(name, request[..(NameBytes - 1)]);
        MemoryMarshal.Write(request[NameBytes..], (short)(flags | WithoutHeader));
        fixed (byte* pointer = request)
        {
            if (ioctl(device.Descriptor, SetInterface, pointer) == 0)
            {
                return device;
            }
        }

        var error = LinuxError.Last($"cannot create interface {name} through {Path}");
        device.Dispose();
        throw error;
    }

    public void Dispose()
    {
        if (Descriptor >= 0)
        {
            FileDescriptors.Close(Descriptor);
            Descriptor = -1;
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int ioctl(int fd, nuint request, void* argument);
}
