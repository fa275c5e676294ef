using System.Text.Json;
using Swarm.Cli.Containers;
using Swarm.Engine.Containers.Wire;

namespace Swarm.Cli.Tests;

/// <summary>Flags of `run`, and the requests that they produce.</summary>
public sealed class ContainerFlagsTests
{
    [Theory]
    [InlineData("-p 8080:80", "80/tcp", """[{"HostIp":"","HostPort":"8080"}]""")]
    [InlineData("-p 127.0.0.1:8080:80/udp", "80/udp", """[{"HostIp":"127.0.0.1","HostPort":"8080"}]""")]
    [InlineData("-p [::1]::80", "80/tcp", """[{"HostIp":"::1","HostPort":""}]""")]
    [InlineData("-p 80", "80/tcp", """[{"HostIp":"","HostPort":""}]""")]
    [InlineData("-p 8000-8001:80-81", "81/tcp", """[{"HostIp":"","HostPort":"8001"}]""")]
    [InlineData("-p 8000-8009:80", "80/tcp", """[{"HostIp":"","HostPort":"8000-8009"}]""")]
    [InlineData("-p target=80,published=8080", "80/tcp", """[{"HostIp":"","HostPort":"8080"}]""")]
    public void Published_ports_become_bindings(string flags, string port, string bindings)
    {
        var request = Request(flags);
        Assert.Contains(port, request.ExposedPorts!.Keys);
        Assert.Equal(bindings, JsonSerializer.Serialize(request.HostConfig!.PortBindings![port], Json.Default.IReadOnlyListPortBinding));
    }

    [Theory]
    [InlineData("-p 80:x", "invalid containerPort: x")]
    [InlineData("-p 1.2.3:80:80", "invalid IP address: 1.2.3")]
    [InlineData("-p 80-81:80-82", "invalid ranges specified for container and host Ports: 80-82 and 80-81")]
    [InlineData("-p 80/icmp", "invalid proto: icmp")]
    [InlineData("--restart on-failure:x", "invalid restart policy format: maximum retry count must be an integer")]
    [InlineData("--no-healthcheck --health-cmd x", "--no-healthcheck conflicts with --health-* options")]
    [InlineData("-p 99999:80", "invalid hostPort: 99999")]
    public void Invalid_value_is_rejected(string flags, string message) =>
        Assert.Equal(message, Assert.Throws<CommandException>(() => Request(flags)).Message);

    [Theory]
    [InlineData("--device-read-bps x:1", "invalid value for a block device: x:1: use /dev/NAME:NUMBER")]
    [InlineData("-a nowhere", "valid streams are STDIN, STDOUT and STDERR")]
    public void Invalid_value_is_rejected_with_its_flag(string flags, string message) =>
        Assert.EndsWith("flag: " + message, Assert.Throws<UsageException>(() => Request(flags)).Message, StringComparison.Ordinal);

    [Fact]
    public void Volumes_are_binds_or_anonymous()
    {
        var request = Request("-v /a:/b:ro -v data:/c -v /d");
        Assert.Equal(["/a:/b:ro", "data:/c"], request.HostConfig!.Binds!);
        Assert.Equal(["/d"], request.Volumes!.Keys);
    }

    [Fact]
    public void Interactive_container_reads_the_clients_input_once()
    {
        var request = Request("-i");
        Assert.True(request is { AttachStdin: true, AttachStdout: true, AttachStderr: true, OpenStdin: true, StdinOnce: true });
        var detached = Request("-i", attaches: false);
        Assert.True(detached is { AttachStdin: false, AttachStdout: false, OpenStdin: true, StdinOnce: false });
    }

    [Fact]
    public void Network_flags_apply_to_their_network()
    {
        var request = Request("--network front --network-alias web --ip 10.1.2.3 --network name=back,alias=api");
        Assert.Equal("front", request.HostConfig!.NetworkMode);
        var endpoints = request.NetworkingConfig!.EndpointsConfig!;
        Assert.Equal(["web"], endpoints["front"]!.Aliases!);
        Assert.Equal("10.1.2.3", endpoints["front"]!.IPAMConfig!.IPv4Address);
        Assert.Equal(["api"], endpoints["back"]!.Aliases!);
    }

    [Fact]
    public void Devices_limits_and_mounts_are_converted()
    {
        var host = Request(
            "--device /dev/fuse:/dev/x:r --gpus all --cpus 1.5 -m 64m --ulimit nofile=10:20 --mount "
                + "type=tmpfs,target=/t,tmpfs-size=1m,tmpfs-mode=700"
        ).HostConfig!;
        Assert.Equal(
            new DeviceMapping
            {
                PathOnHost = "/dev/fuse",
                PathInContainer = "/dev/x",
                CgroupPermissions = "r",
            },
            host.Devices!.Single()
        );
        Assert.Equal(-1, host.DeviceRequests!.Single().Count);
        Assert.Equal((1_500_000_000, 64L << 20), (host.NanoCpus, host.Memory));
        Assert.Equal(
            new Ulimit
            {
                Name = "nofile",
                Soft = 10,
                Hard = 20,
            },
            host.Ulimits!.Single()
        );
        Assert.Equal(new TmpfsOptions { SizeBytes = 1 << 20, Mode = 0b111_000_000 }, host.Mounts!.Single().TmpfsOptions);
    }

    private static ContainerCreateRequest Request(string line, bool attaches = true)
    {
        var flags = new FlagSet { StopsAtFirstArgument = true };
        var container = new ContainerFlags(flags);
        var arguments = flags.Parse([.. line.Split(' '), "busybox"]);
        var options = new GlobalOptions();
        options.Flags.Parse(["--config", "/nonexistent"]);
        using var session = new Session("docker", new StandardStreams(Stream.Null, Stream.Null, Stream.Null), options, TimeProvider.System);
        return container.ToRequest(session, arguments, attaches);
    }
}

[System.Text.Json.Serialization.JsonSerializable(typeof(IReadOnlyList<PortBinding>))]
internal sealed partial class Json : System.Text.Json.Serialization.JsonSerializerContext;
