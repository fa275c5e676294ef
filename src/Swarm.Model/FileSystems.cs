namespace Swarm.Model;

/// <summary>Says where the types of file systems keep their files. It is safe to take an unknown type for a local disk.</summary>
public static class FileSystems
{
    /// <summary>Those that the kernel makes up, or keeps in memory.</summary>
    private static readonly string[] OfKernel =
    [
        .. "binfmt_misc bpf cgroup cgroup2 configfs debugfs devpts devtmpfs efivarfs fusectl hugetlbfs mqueue nsfs".Split(' '),
        .. "proc pstore ramfs securityfs selinuxfs sysfs tmpfs tracefs fuse.lxcfs".Split(' '),
    ];

    /// <summary>Those that other machines can have too. So can most of those in user space, and what autofs has yet to mount.</summary>
    private static readonly string[] OfServers =
        "9p afs autofs beegfs ceph cifs fuse gfs2 gpfs lustre nfs nfs4 ocfs2 smb3 vboxsf virtiofs".Split(' ');

    private static readonly string[] LocalInUserSpace = ["fuse.fuse-overlayfs", "fuse.mergerfs"];

    public static MountPlace PlaceOf(string type)
    {
        if (OfKernel.Contains(type))
        {
            return MountPlace.Nowhere;
        }

        return OfServers.Contains(type.Split('.')[0]) && !LocalInUserSpace.Contains(type) ? MountPlace.Server : MountPlace.Device;
    }
}
