using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Swarm.Lab;
using Swarm.Lab.Nodes;
using Swarm.Lab.Processes;
using Swarm.Linux;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd;

/// <summary>A lab that `swarm lab up --file` creates.</summary>
public sealed class FileLab : SharedFixture
{
    public const string Name = "from-file";
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-lab-file-");

    public LabHost Host { get; } = LabHost.Default(TimeProvider.System);

    /// <summary>Ports of this machine. The first leads to port 80 of the lab, the second to port 7070.</summary>
    public IReadOnlyList<int> Ports { get; } = FreePorts(2);

    public LabApi Lab { get; private set; } = null!;

    protected override async ValueTask StartAsync()
    {
        Directory.CreateDirectory(Path.Combine(_folder.FullName, "site"));
        File.WriteAllText(Path.Combine(_folder.FullName, "site", "index.html"), "from this machine");
        File.WriteAllText(
            Path.Combine(_folder.FullName, "compose.yaml"),
            """
            services:
              web:
                image: busybox
                command: httpd -f -h /srv
                stop_signal: SIGKILL
                volumes: ["/srv/site:/srv"]
                ports: ["80:80"]
                deploy: {placement: {constraints: [node.labels.zone == here]}, restart_policy: {delay: 0s}}
            """
        );
        var file = Path.Combine(_folder.FullName, "lab.yaml");
        File.WriteAllText(
            file,
            $$"""
            name: {{Name}}
            managers: 1
            workers: 1
            disk: 128m
            offline: true
            publish: ["{{Ports[0]}}:80", "{{Ports[1]}}:7070"]
            mounts: ["./site:/srv/site:ro"]
            labels:
              w1: {zone: here}
            stacks: {shop: ./compose.yaml}
            """
        );
        var up = await SwarmAsync("up", "--file", file);
        Assert.True(up.ExitCode == 0, up.ToString());
        Lab = LabApi.Open(Host, Name);
    }

    public override async ValueTask DisposeAsync()
    {
        if (IsUsed && LabApi.Names(Host).Contains(Name))
        {
            await LabApi.DownAsync(Host, Name, CancellationToken.None);
        }

        _folder.Delete(recursive: true);
    }

    public static Task<ShellResult> SwarmAsync(params string[] arguments) => Shell.RunAsync(LabFixture.Binary, ["lab", .. arguments]);

    private static List<int> FreePorts(int count) => [.. Enumerable.Range(0, count).Select(_ => Testing.FreePorts.Take())];
}

/// <summary>Checks a lab from a file: its content, published ports, and what survives stops and kills.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class LabFileTests(FileLab file) : IClassFixture<FileLab>
{
    private const int Target = 7070;

    private LabApi Lab => file.Lab;

    /// <summary>The answer needs the mount, the label, the stack and the published port.</summary>
    [Fact]
    public async Task Stack_of_the_file_answers_on_this_machine_before_and_after_a_stop()
    {
        await AnswersAsync();
        var saved = await FileLab.SwarmAsync("save", FileLab.Name);
        Assert.Contains("zone: \"here\"", saved.Output, StringComparison.Ordinal);

        await Lab.StopAsync(CancellationToken.None);
        Assert.All(["m1", "w1"], node => Assert.Equal(NodeCondition.Off, Lab.Condition(node)));
        await Assert.ThrowsAsync<SocketException>(async () => (await ConnectAsync(file.Ports[0])).Dispose());

        await Lab.StartAsync(CancellationToken.None);
        await AnswersAsync();
    }

    [Fact]
    public async Task Connection_keeps_every_byte_after_half_a_close_and_avoids_paused_nodes()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var m1 = Listen("m1");
        using var w1 = Listen("w1");
        _ = EchoAsync(m1, "m1", limit.Token);
        _ = EchoAsync(w1, "w1", limit.Token);
        var first = await SendAsync(limit.Token);
        await Lab.PauseAsync([first], CancellationToken.None);
        Assert.NotEqual(first, await SendAsync(limit.Token));
        await Lab.ResumeAsync([first], CancellationToken.None);
    }

    [Fact]
    public async Task Node_with_a_paused_container_can_be_paused_and_killed()
    {
        var host = ("DOCKER_HOST", Lab.Paths("w1").DockerHost);
        Assert.Equal(
            0,
            (await Shell.RunAsync(LabFixture.Binary, ["run", "-d", "--name", "frozen", "busybox", "sleep", "1000"], host)).ExitCode
        );
        Assert.Equal(0, (await Shell.RunAsync(LabFixture.Binary, ["pause", "frozen"], host)).ExitCode);
        await Lab.PauseAsync(["w1"], CancellationToken.None);
        await Lab.ResumeAsync(["w1"], CancellationToken.None);
        await Lab.KillAsync(["w1"], daemonOnly: false, CancellationToken.None);
        Assert.Equal(NodeCondition.Off, Lab.Condition("w1"));
        await Lab.RestartAsync(["w1"], CancellationToken.None);
    }

    private async Task AnswersAsync()
    {
        using var handler = new SocketsHttpHandler { ConnectCallback = TcpDialer.OpenAsync };
        using var client = new HttpClient(handler);
        await Waiting.UntilAsync(
            "the stack answers",
            async () =>
            {
                try
                {
                    return await client.GetStringAsync(new Uri($"http://127.0.0.1:{file.Ports[0]}/")) == "from this machine" ? "yes" : null;
                }
                catch (HttpRequestException)
                {
                    return null; // the task has not started yet
                }
            },
            () => ""
        );
    }

    /// <summary>
    /// Sends data and half a close to the published port, and checks that all data comes back. Returns the node that answered.
    /// </summary>
    private async Task<string> SendAsync(CancellationToken cancellation)
    {
        var data = new byte[8 << 20];
        new Random(7).NextBytes(data);
        using var client = await ConnectAsync(file.Ports[1]);
        await client.SendAsync(data, cancellation);
        client.Shutdown(SocketShutdown.Send);
        var answer = await ReadAllAsync(client, cancellation);
        Assert.True(answer.AsSpan(2).SequenceEqual(data));
        return Encoding.ASCII.GetString(answer, 0, 2);
    }

    /// <summary>Answers each client with the node's name and the client's data, after the end of the data.</summary>
    private static async Task EchoAsync(Socket listener, string node, CancellationToken cancellation)
    {
        while (true)
        {
            using var client = await listener.AcceptAsync(cancellation);
            var data = await ReadAllAsync(client, cancellation);
            await client.SendAsync(Encoding.ASCII.GetBytes(node), cancellation);
            await client.SendAsync(data, cancellation);
            client.Shutdown(SocketShutdown.Send);
        }
    }

    private static async Task<byte[]> ReadAllAsync(Socket socket, CancellationToken cancellation)
    {
        using var content = new MemoryStream();
        var buffer = new byte[64 * 1024];
        int count;
        while ((count = await socket.ReceiveAsync(buffer, cancellation)) > 0)
        {
            content.Write(buffer, 0, count);
        }

        return content.ToArray();
    }

    private static async Task<Socket> ConnectAsync(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, port);
        return socket;
    }

    private Socket Listen(string node)
    {
        using var space = NetworkNamespace.Open(Path.Combine(MountTable.NamespaceFolder, Lab.Paths(node).Namespace));
        var socket = space.Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        socket.Bind(new IPEndPoint(Lab.Address(node), Target));
        socket.Listen();
        return socket;
    }
}
