using Swarm.Daemon.Checkups;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Tests;

public sealed class MachineChecksTests
{
    private const long GiB = 1L << 30;

    private static readonly Machine Good = new()
    {
        Kernel = "6.1.0-18-amd64",
        Modules = null,
        HasUnifiedGroups = true,
        Controllers = new HashSet<string> { "cpu", "memory", "pids" },
        Missing = [],
        IsClockSynchronized = true,
        Disk = new Disk("/data", 100 * GiB, 50 * GiB, 0, 0),
        TakenPorts = new HashSet<string> { "22/tcp", "80/udp" },
        Firewall = "",
    };

    [Fact]
    public void Suitable_machine_has_no_problems() => Assert.Empty(Problems(Good));

    [Fact]
    public void Kernel_that_cannot_abort_sockets_is_a_warning()
    {
        var finding = Assert.Single(Problems(Good with { AbortObstacle = "Operation not supported" }));
        Assert.Equal(FindingLevel.Warning, finding.Level);
        Assert.Contains("CONFIG_INET_DIAG_DESTROY", finding.Advice);
    }

    [Theory]
    [InlineData(179, false, FindingLevel.Ok)]
    [InlineData(181, false, FindingLevel.Warning)]
    [InlineData(181, true, FindingLevel.Ok)]
    public void Old_build_of_a_server_is_a_warning(int days, bool isLabNode, FindingLevel level)
    {
        var version = new Linux.ProgramVersion("1.4.0", "ca1d4e23", "2027-01-01T00:00:00Z");
        var finding = MachineChecks.Build(version, isLabNode, new DateTimeOffset(2027, 1, 1, 0, 0, 0, TimeSpan.Zero).AddDays(days));
        Assert.Equal(level, finding.Level);
        Assert.Contains($".NET {Environment.Version}", finding.Text);
    }

    [Fact]
    public void Ubuntu_on_a_Raspberry_Pi_is_told_the_package_with_the_modules() =>
        Assert.Contains("linux-modules-extra-raspi", MachineChecks.MissingModules("5.15.0-1034-raspi", new HashSet<string>()));

    [Fact]
    public void Node_of_a_lab_needs_no_time_service() =>
        Assert.Empty(Problems(Good with { IsClockSynchronized = false, IsLabNode = true }));

    [Theory]
    [InlineData("5.4.0-150-generic", true)]
    [InlineData("4.18.0-553.el8_10.x86_64", true)]
    [InlineData("5.9.16", true)]
    [InlineData("5.10.0", false)]
    [InlineData("6.6.31+rpt-rpi-v8", false)]
    public void Kernel_before_5_10_fails(string kernel, bool fails) =>
        Assert.Equal(fails, Problems(Good with { Kernel = kernel }).Count > 0);

    [Fact]
    public void Each_problem_is_named_with_a_remedy()
    {
        var problems = Problems(
            Good with
            {
                Modules = new HashSet<string>
                {
                    "overlay",
                    "bridge",
                    "veth",
                    "nf_tables",
                    "nft_nat",
                    "nft_masq",
                    "nft_ct",
                    "nft_fib_inet",
                    "nft_numgen",
                    "nft_reject_inet",
                },
                Controllers = new HashSet<string> { "cpu", "pids" },
                Missing = ["/usr/bin/crun"],
                NftVersion = new Version(0, 9, 3),
                IsClockSynchronized = false,
                TakenPorts = new HashSet<string> { "443/tcp" },
            }
        );

        Assert.Equal(
            [
                "Linux 6.1.0-18-amd64 lacks vxlan",
                "controllers are missing: memory",
                "/usr/bin/crun is missing",
                "nftables 0.9.3 is too old",
                "the clock is not synchronized",
                "another program listens on 443/tcp, which sites need",
            ],
            problems.Select(problem => problem.Text)
        );
        Assert.All(problems, problem => Assert.NotEmpty(problem.Advice));
    }

    [Theory]
    [InlineData(GiB / 10, 500, FindingLevel.Failure)]
    [InlineData(4 * GiB, 500, FindingLevel.Warning)]
    [InlineData(50 * GiB, 10, FindingLevel.Warning)]
    [InlineData(50 * GiB, 0, FindingLevel.Failure)]
    public void Disk_needs_bytes_and_inodes(long bytes, ulong inodes, FindingLevel level) =>
        Assert.Equal(level, Assert.Single(Problems(Good with { Disk = new Disk("/data", 100 * GiB, bytes, 1000, inodes) })).Level);

    [Theory]
    [InlineData("forward", "drop", "", "table ip filter drops forwarded")]
    [InlineData("forward", "drop", "iifname \"swarm0\" accept", null)]
    [InlineData("forward", "accept", "", null)]
    [InlineData("input", "drop", "tcp dport 22 accept", "table ip filter drops incoming")]
    [InlineData("input", "drop", "udp dport 4789 accept", null)]
    [InlineData(
        "input",
        "accept",
        "iif lo accept\n\t\tcounter packets 0 bytes 0 reject with icmp host-prohibited",
        "table ip filter drops incoming"
    )]
    [InlineData("input", "accept", "counter packets 0 bytes 0 xt target \"REJECT\"", "table ip filter drops incoming")]
    [InlineData("input", "accept", "tcp dport 23 reject", null)]
    public void Policies_of_other_tables_are_reported(string hook, string policy, string rule, string? expected)
    {
        var rules =
            $"table ip filter {{\n\tchain c {{\n\t\ttype filter hook {hook} priority filter; policy {policy};\n\t\t{rule}\n\t}}\n}}\n"
            + "table inet swarm_swarm0 {\n}\n";

        Assert.Equal(expected, Problems(Good with { Firewall = rules }).SingleOrDefault()?.Text.Split(" packets")[0]);
    }

    [Theory]
    [InlineData(
        "inet firewalld",
        "filter_INPUT",
        "accept",
        "",
        "firewall-cmd --permanent --add-rich-rule='rule family=ipv4 source address=192.0.2.7 port port=4789 protocol=udp accept'"
            + " && firewall-cmd --reload"
    )]
    [InlineData("ip filter", "INPUT", "drop", "jump ufw-user-input", "ufw allow from 192.0.2.7 to any port 4789 proto udp")]
    [InlineData(
        "ip filter",
        "INPUT",
        "drop",
        "counter packets 4789 bytes 4789",
        "iptables -I INPUT -s 192.0.2.7 -p udp --dport 4789 -j ACCEPT"
    )]
    [InlineData("inet own", "in", "drop", "tcp dport 47890 accept", "nft insert rule inet own in ip saddr 192.0.2.7 udp dport 4789 accept")]
    public void Closed_port_comes_with_the_command_of_its_firewall(string table, string chain, string policy, string rule, string command)
    {
        var rules =
            $"table {table} {{\n\tchain {chain} {{\n\t\ttype filter hook input priority 0; policy {policy};\n\t\t{rule}\n\t}}\n}}\n";

        Assert.Equal(command, Assert.Single(Problems(Good with { Firewall = rules })).Advice);
    }

    [Theory]
    [InlineData("2001:db8::7", "ip6tables -I INPUT -s 2001:db8::7 -p udp --dport 4789 -j ACCEPT && ")]
    [InlineData("192.0.2.7", "")]
    [InlineData("::; reboot", "")]
    [InlineData("fe80::1%; reboot", "")]
    public void Port_of_overlays_is_opened_for_other_nodes_only(string node, string command)
    {
        const string rules = "table ip6 filter {\n\tchain INPUT {\n\t\ttype filter hook input priority 0; policy drop;\n\t}\n}\n";

        var finding = Assert.Single(FirewallChecks.Of(rules, ["4789/udp", "2377/tcp"], "swarm0", [node]));

        Assert.Equal(command + "ip6tables -I INPUT -p tcp --dport 2377 -j ACCEPT", finding.Advice);
    }

    [Theory]
    [InlineData(GiB)]
    [InlineData(GiB / 4)]
    public void Small_disk_that_is_empty_has_no_problem(long bytes) =>
        Assert.Empty(Problems(Good with { Disk = new Disk("/data", bytes, bytes / 10 * 9, 0, 0) }));

    [Theory]
    [InlineData("tcp dport 8080 drop", true)]
    [InlineData("meta l4proto tcp tcp dport 8080 counter packets 0 bytes 0 drop", true)]
    [InlineData("tcp dport { 23, 8000-8100 } reject", true)]
    [InlineData("tcp dport 22 accept\n\t\ttcp dport 8080 drop", true)]
    [InlineData("udp dport 8080 drop", false)]
    [InlineData("tcp dport 18080 drop", false)]
    [InlineData("ip saddr 192.0.2.9 tcp dport 8080 drop", false)]
    [InlineData("ip saddr 192.0.2.9 tcp dport 8080 accept\n\t\ttcp dport 8080 drop", false)]
    public void Rule_that_closes_a_published_port_for_all_is_reported(string rule, bool isReported)
    {
        var rules = $"table ip own {{\n\tchain c {{\n\t\ttype filter hook prerouting priority raw; policy accept;\n\t\t{rule}\n\t}}\n}}\n";

        Assert.Equal(isReported, FirewallChecks.OfPublished(rules, ["8080/tcp"], []).Any());
        Assert.Equal(isReported, FirewallChecks.OfPublished(rules.Replace("prerouting", "forward"), [], ["8080/tcp"]).Any());
    }

    [Fact]
    public void Only_listening_sockets_take_a_port() =>
        Assert.Equal(
            [(80, "1234")],
            Machine.Listeners([
                "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode",
                "   0: 00000000:0050 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 1234 1",
                "   1: 0100007F:01BB 0100007F:9C40 06 00000000:00000000 03:00000A00 00000000     0        0 0 3",
            ])
        );

    private static List<Finding> Problems(Machine machine) =>
        [.. MachineChecks.Of(machine, ["4789/udp"], "swarm0", ["192.0.2.7"]).Where(finding => finding.Level != FindingLevel.Ok)];
}
