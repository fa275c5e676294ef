using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Swarm.Engine.Security;

namespace Swarm.Engine.Tests.Security;

public sealed partial class SeccompProfileTests
{
    private static readonly SeccompProfile Default = SeccompProfile.For(DefaultCapabilities.Names, Architecture.X64);

    [Theory]
    [InlineData("unshare")]
    [InlineData("mount")]
    [InlineData("setns")]
    [InlineData("bpf")]
    [InlineData("keyctl")]
    [InlineData("io_uring_setup")]
    [InlineData("userfaultfd")]
    [InlineData("kexec_load")]
    [InlineData("open_by_handle_at")]
    [InlineData("perf_event_open")]
    [InlineData("settimeofday")]
    public void Dangerous_system_call_is_denied_by_default(string name)
    {
        var rule = Assert.Single(Default.Rules, rule => rule.Names.Contains(name));
        Assert.Equal((SeccompProfile.ActionErrno, 1), (rule.Action, rule.ErrnoRet));
    }

    [Fact]
    public void Unknown_system_call_gets_ENOSYS() =>
        Assert.Equal((SeccompProfile.ActionErrno, 38), (Default.DefaultAction, Default.DefaultErrnoRet));

    [Theory]
    [InlineData("CAP_SYS_ADMIN", "unshare")]
    [InlineData("CAP_SYS_ADMIN", "mount")]
    [InlineData("CAP_SYS_TIME", "settimeofday")]
    [InlineData("CAP_SYS_CHROOT", "chroot")]
    [InlineData("CAP_BPF", "bpf")]
    public void Capability_allows_its_system_calls(string capability, string name)
    {
        Assert.Contains(name, Allowed(SeccompProfile.For(new HashSet<string> { capability }, Architecture.X64)));
        Assert.DoesNotContain(name, Allowed(SeccompProfile.For(new HashSet<string>(), Architecture.X64)));
    }

    [Fact]
    public void Creating_namespaces_requires_CAP_SYS_ADMIN()
    {
        var clone = Assert.Single(Default.Rules, rule => rule.Names.Contains("clone") && rule.Action == SeccompProfile.ActionAllow);
        Assert.Equal(new SeccompArgument(0, 0x7E020000, 0, "SCMP_CMP_MASKED_EQ"), Assert.Single(clone.Arguments));
        Assert.DoesNotContain(Default.Rules, rule => rule.Names.Contains("clone3"));

        var admin = SeccompProfile.For(new HashSet<string> { "CAP_SYS_ADMIN" }, Architecture.X64);
        Assert.All(admin.Rules.Where(rule => rule.Names.Contains("clone") || rule.Names.Contains("clone3")), rule =>
            Assert.Empty(rule.Arguments)
        );
    }

    [Theory]
    [InlineData(1, true)] // AF_UNIX
    [InlineData(10, true)] // AF_INET6
    [InlineData(38, false)] // AF_ALG
    [InlineData(39, true)] // AF_NFC
    [InlineData(40, false)] // AF_VSOCK
    [InlineData(44, true)] // AF_XDP
    public void Socket_families_are_allowed_except_AF_ALG_and_AF_VSOCK(ulong family, bool isAllowed)
    {
        var rules = Default
            .Rules.Where(rule => rule.Names.Contains("socket") && rule.Action == SeccompProfile.ActionAllow)
            .Select(rule => Assert.Single(rule.Arguments))
            .ToList();
        Assert.Equal(
            isAllowed,
            rules.Exists(argument =>
                argument.Operation switch
                {
                    "SCMP_CMP_LT" => family < argument.Value,
                    "SCMP_CMP_EQ" => family == argument.Value,
                    "SCMP_CMP_GT" => family > argument.Value,
                    _ => throw new InvalidOperationException(argument.Operation),
                }
            )
        );
    }

    [Fact]
    public void Thermal_throttling_counters_of_each_processor_are_masked()
    {
        using var folder = new TemporaryFolder();
        folder.Make("cpu0/thermal_throttle");
        folder.Make("cpu2/thermal_throttle");
        folder.Make("cpu10/thermal_throttle");
        folder.Make("cpu1/topology");
        folder.Make("cpufreq");
        Assert.Equal(
            ["cpu0", "cpu2", "cpu10"],
            MaskedPaths.ThrottleCounters(folder.Path).Select(path => Path.GetFileName(Path.GetDirectoryName(path)))
        );
    }

    [Fact]
    public void Unconditional_rule_has_no_duplicates()
    {
        var every = SeccompProfile.For(Syscalls.ByCapability.Keys.ToImmutableSortedSet(), Architecture.X64).Rules[0].Names;
        Assert.Empty(every.GroupBy(name => name).Where(group => group.Count() > 1).Select(group => group.Key));
    }

    [Fact]
    public void Denied_system_calls_are_not_allowed_by_any_capability()
    {
        var every = SeccompProfile.For(Syscalls.ByCapability.Keys.ToImmutableSortedSet(), Architecture.X64);
        Assert.Empty(
            Syscalls.Denied.Intersect(every.Rules.Where(rule => rule.Action == SeccompProfile.ActionAllow).SelectMany(rule => rule.Names))
        );
    }

    /// <summary>System calls added by newer kernel headers must be classified explicitly.</summary>
    [Theory]
    [InlineData("unistd_64.h")]
    [InlineData("unistd_32.h")]
    public void Every_system_call_of_the_kernel_headers_is_classified(string header)
    {
        var path = "/usr/include/x86_64-linux-gnu/asm/" + header;
        Requires.That(File.Exists(path), path);
        var known = Names().Matches(File.ReadAllText(path)).Select(match => match.Groups[1].Value);
        var classified = Syscalls
            .Always.Concat(Syscalls.Conditional)
            .Concat(Syscalls.Denied)
            .Concat(Syscalls.Of(Architecture.X64))
            .Concat(Syscalls.ByCapability.Values.SelectMany(names => names));
        Assert.Empty(known.Except(classified));
    }

    private static IEnumerable<string> Allowed(SeccompProfile profile) => profile.Rules[0].Names;

    [GeneratedRegex("__NR_([a-z0-9_]+)")]
    private static partial Regex Names();
}
