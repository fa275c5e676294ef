namespace Swarm.Engine.Runtime;

/// <summary>The profile of containers that name none (apparmor.d(5)). It has its own name, so that it never replaces Docker's.</summary>
internal static class DefaultAppArmorProfile
{
    public const string Name = "swarm-default";

    /// <summary>Without a declared ABI, the parser drops the network rules.</summary>
    private static string Abi => File.Exists("/etc/apparmor.d/abi/3.0") ? "abi <abi/3.0>," : "";

    public static string Text =>
        $$"""
            {{Abi}}
            profile {{Name}} flags=(attach_disconnected,mediate_deleted) {
              capability,
              file,
              network,
              umount,
              deny mount,
              deny network alg,

              # The policy of the other side decides who reaches a container. A runtime may stack its own profile on this one.
              signal (receive),
              ptrace (readby,tracedby),
              signal (send) peer={{Name}},
              signal (send) peer={{Name}}//&*,
              ptrace (read,trace) peer={{Name}},
              ptrace (read,trace) peer={{Name}}//&*,

              # Of the kernel's files, only those of processes, shared memory and cgroups can be written.
              deny /proc/[^0-9s]** w,
              deny /proc/s{{AllBut("ys/kernel/shm")}} w,
              deny /sys/{{AllBut("fs/cgroup/")}} wkl,
              deny /proc/{kcore,sysrq-trigger} r,
              deny /sys/{firmware,kernel/security,devices/virtual/powercap}/** r,
            }

            """;

    /// <summary>Returns a pattern for the paths that do not begin with a text. A denial cannot have exceptions.</summary>
    private static string AllBut(string start) => $"{{{string.Join(',', start.Select((letter, at) => $"{start[..at]}[^{letter}]"))}}}**";
}
