using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Swarm.Engine.Security;

/// <summary>
/// The system calls that a container may make: `linux.seccomp` of the OCI runtime specification (config-linux.md,
/// "Seccomp"). Calls without a matching rule fail with <see cref="DefaultErrnoRet"/>.
/// </summary>
internal sealed record SeccompProfile
{
    public const string ActionErrno = "SCMP_ACT_ERRNO";
    public const string ActionAllow = "SCMP_ACT_ALLOW";

    private const int EPERM = 1;
    private const int ENOSYS = 38;

    /// <summary>CLONE_NEWNS, NEWCGROUP, NEWUTS, NEWIPC, NEWUSER, NEWPID and NEWNET of clone(2).</summary>
    private const ulong NamespaceFlags = 0x7E02_0000;

    /// <summary>
    /// Families of socket(2) that are not namespaced. AF_ALG, the kernel's crypto API, has allowed unprivileged users
    /// to modify read-only files; AF_VSOCK reaches the hypervisor.
    /// </summary>
    private const ulong AF_ALG = 38,
        AF_VSOCK = 40;

    /// <summary>Arguments of personality(2): PER_LINUX and PER_LINUX32, each with and without UNAME26, and the query.</summary>
    private static readonly ImmutableArray<ulong> Personalities = [0x0, 0x8, 0x2_0000, 0x2_0008, 0xFFFF_FFFF];

    public required string DefaultAction { get; init; }
    public required int DefaultErrnoRet { get; init; }

    /// <summary>SCMP_ARCH_* constants of the native architecture and its compatibility modes.</summary>
    public required ImmutableArray<string> Architectures { get; init; }
    public required ImmutableArray<SeccompRule> Rules { get; init; }

    /// <summary>
    /// Returns the default profile for this host's architecture, as strict as Docker's. System calls that require a
    /// capability are allowed only with that capability, so that other containers cannot reach the kernel code behind
    /// them.
    /// </summary>
    /// <param name="capabilities">The container's bounding set, with names such as CAP_SYS_ADMIN.</param>
    public static SeccompProfile For(IReadOnlySet<string> capabilities) => For(capabilities, RuntimeInformation.OSArchitecture);

    /// <inheritdoc cref="For(IReadOnlySet{string})"/>
    /// <exception cref="PlatformNotSupportedException">There is no profile for this architecture.</exception>
    public static SeccompProfile For(IReadOnlySet<string> capabilities, Architecture architecture)
    {
        var rules = ImmutableArray.CreateBuilder<SeccompRule>();
        rules.Add(SeccompRule.Allow([.. Syscalls.Always, .. Syscalls.Of(architecture), .. Syscalls.Granted(capabilities)]));

        // A rule may check an argument only once, and any matching rule allows the call: each rule covers a range of
        // the allowed families.
        rules.Add(SeccompRule.Allow(["socket"], new SeccompArgument(0, AF_ALG, 0, SeccompArgument.Less)));
        rules.Add(SeccompRule.Allow(["socket"], new SeccompArgument(0, AF_ALG + 1, 0, SeccompArgument.Equal)));
        rules.Add(SeccompRule.Allow(["socket"], new SeccompArgument(0, AF_VSOCK, 0, SeccompArgument.Greater)));
        foreach (var personality in Personalities)
        {
            rules.Add(SeccompRule.Allow(["personality"], new SeccompArgument(0, personality, 0, SeccompArgument.Equal)));
        }

        if (!capabilities.Contains("CAP_SYS_ADMIN"))
        {
            // clone3 passes its flags in memory, which seccomp cannot inspect, so it has no rule.
            rules.Add(SeccompRule.Allow(["clone"], new SeccompArgument(0, NamespaceFlags, 0, SeccompArgument.MaskedEqual)));
            rules.AddRange(NamespaceBits.Select(bit => Deny(["clone"], new SeccompArgument(0, bit, bit, SeccompArgument.MaskedEqual))));
        }

        // All other calls get ENOSYS, which makes libc fall back to an older one. That includes those that libseccomp does not know.
        var ungranted = Syscalls.ByCapability.Values.SelectMany(calls => calls).Except(Syscalls.Granted(capabilities));
        rules.Add(Deny([.. Syscalls.Denied, .. ungranted.Except(Syscalls.Conditional)]));
        rules.Add(Deny(["socket"], new SeccompArgument(0, AF_ALG, 0, SeccompArgument.Equal)));
        rules.Add(Deny(["socket"], new SeccompArgument(0, AF_VSOCK, 0, SeccompArgument.Equal)));

        return new SeccompProfile
        {
            DefaultAction = ActionErrno,
            DefaultErrnoRet = ENOSYS,
            Architectures = ArchitecturesOf(architecture),
            Rules = rules.DrainToImmutable(),
        };
    }

    private static IEnumerable<ulong> NamespaceBits =>
        Enumerable.Range(0, 32).Select(index => 1UL << index).Where(bit => (NamespaceFlags & bit) != 0);

    private static SeccompRule Deny(ImmutableArray<string> names, params ReadOnlySpan<SeccompArgument> arguments) =>
        new(names, ActionErrno, EPERM, [.. arguments]);

    private static ImmutableArray<string> ArchitecturesOf(Architecture architecture) =>
        architecture switch
        {
            Architecture.X64 => ["SCMP_ARCH_X86_64", "SCMP_ARCH_X86", "SCMP_ARCH_X32"],
            Architecture.Arm64 => ["SCMP_ARCH_AARCH64", "SCMP_ARCH_ARM"],
            _ => throw new PlatformNotSupportedException($"no seccomp profile for architecture {architecture}"),
        };
}

/// <param name="ErrnoRet">Only for <see cref="SeccompProfile.ActionErrno"/>; <c>null</c> for the default of the profile.</param>
/// <param name="Arguments">Conditions, all of which must match.</param>
internal sealed record SeccompRule(ImmutableArray<string> Names, string Action, int? ErrnoRet, ImmutableArray<SeccompArgument> Arguments)
{
    public static SeccompRule Allow(ImmutableArray<string> names, params ReadOnlySpan<SeccompArgument> arguments) =>
        new(names, SeccompProfile.ActionAllow, null, [.. arguments]);
}

/// <summary>A condition on an argument of a system call.</summary>
/// <param name="Index">Argument index, 0 to 5.</param>
/// <param name="Value">The value to compare with; for <see cref="MaskedEqual"/>, the mask.</param>
/// <param name="ValueTwo">The value to compare the masked argument with.</param>
internal sealed record SeccompArgument(uint Index, ulong Value, ulong ValueTwo, string Operation)
{
    public const string Equal = "SCMP_CMP_EQ";
    public const string Less = "SCMP_CMP_LT";
    public const string Greater = "SCMP_CMP_GT";
    public const string MaskedEqual = "SCMP_CMP_MASKED_EQ";
}
