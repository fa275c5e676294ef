using System.Text;
using Docker.DotNet;
using Docker.DotNet.Models;

namespace Swarm.EndToEnd.Clients;

/// <summary>Runs the unmodified Docker.DotNet client against a daemon that replaces dockerd.</summary>
public sealed class DockerDotNetTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);
    private static readonly string[] PrintLoop = ["/bin/sh", "-c", "while true; do echo said; echo wrong >&2; sleep 1; done"];
    private DaemonEnvironment _environment = null!;
    private DaemonProcess _daemon = null!;
    private DockerClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _environment = await DaemonEnvironment.OpenAsync();
        _daemon = await DaemonProcess.RunAsync(_environment, "c");
        await _daemon.DockerOkAsync("import", _environment.Image, "box");
        _client = new DockerClientBuilder().WithEndpoint(new Uri(_daemon.Host)).Build();
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _daemon.DisposeAsync();
        await _environment.DisposeAsync();
    }

    [Fact]
    public async Task Container_statistics_logs_and_exit_code_are_available()
    {
        var id = await StartAsync(PrintLoop);
        Assert.False(await _client.Containers.StartContainerAsync(id, new ContainerStartParameters()));
        Assert.True((await _client.Containers.InspectContainerAsync(id)).State!.Running);
        Assert.NotEmpty((await _client.Containers.ListProcessesAsync(id, new ContainerListProcessesParameters())).Processes!);

        var statistics = new ProgressRecorder<ContainerStatsResponse>();
        await _client.Containers.GetContainerStatsAsync(
            id,
            new ContainerStatsParameters { Stream = false },
            statistics,
            CancellationToken.None
        );
        Assert.Equal(id, Assert.Single(statistics.All).ID);

        var lines = new ProgressRecorder<string>();
        var following = _client.Containers.GetContainerLogsAsync(
            id,
            new ContainerLogsParameters
            {
                ShowStdout = true,
                ShowStderr = true,
                Follow = true,
            },
            lines,
            CancellationToken.None
        );
        await lines.FirstAsync();
        await _client.Containers.KillContainerAsync(id, new ContainerKillParameters());
        await following.WaitAsync(Limit);
        Assert.Equal(137, (await _client.Containers.WaitContainerAsync(id)).StatusCode);
        await _client.Containers.RemoveContainerAsync(id, new ContainerRemoveParameters());
        await Assert.ThrowsAsync<DockerContainerNotFoundException>(() => _client.Containers.InspectContainerAsync(id));
    }

    [Fact]
    public async Task Closing_attached_input_ends_the_container()
    {
        var created = await _client.Containers.CreateContainerAsync(
            new CreateContainerParameters
            {
                Image = "box",
                Cmd = ["cat"],
                OpenStdin = true,
                StdinOnce = true,
            }
        );
        using var stream = await _client.Containers.AttachContainerAsync(
            created.ID,
            new ContainerAttachParameters
            {
                Stream = true,
                Stdin = true,
                Stdout = true,
                Stderr = true,
            }
        );
        await _client.Containers.StartContainerAsync(created.ID, new ContainerStartParameters());
        var text = "all of me\n"u8.ToArray();
        await stream.WriteAsync(text, 0, text.Length, CancellationToken.None);
        stream.CloseWrite();
        var (output, _) = await stream.ReadOutputToEndAsync(CancellationToken.None).WaitAsync(Limit);
        Assert.Equal("all of me\n", output);
        Assert.Equal(0, (await _client.Containers.WaitContainerAsync(created.ID)).StatusCode);
    }

    [Fact]
    public async Task Exec_returns_output_and_its_terminal_can_be_resized_after_start()
    {
        var id = await StartAsync("sleep", "1000");
        var exec = await _client.Exec.CreateContainerExecAsync(
            id,
            new ContainerExecCreateParameters
            {
                AttachStdout = true,
                AttachStderr = true,
                Cmd = ["sh", "-c", "echo out; echo err >&2; exit 5"],
            }
        );
        using (var stream = await _client.Exec.StartContainerExecAsync(exec.ID, new ContainerExecStartParameters()))
        {
            Assert.Equal(("out\n", "err\n"), await stream.ReadOutputToEndAsync(CancellationToken.None).WaitAsync(Limit));
        }

        Assert.Equal(5, (await _client.Exec.InspectContainerExecAsync(exec.ID)).ExitCode);

        var shell = await _client.Exec.CreateContainerExecAsync(
            id,
            new ContainerExecCreateParameters
            {
                AttachStdin = true,
                AttachStdout = true,
                TTY = true,
                Cmd = ["sh"],
            }
        );
        using var terminal = await _client.Exec.StartContainerExecAsync(shell.ID, new ContainerExecStartParameters { TTY = true });
        await _client.Exec.ResizeExecTtyAsync(shell.ID, new ContainerResizeParameters { Height = 40, Width = 120 });
        Assert.True((await _client.Exec.InspectContainerExecAsync(shell.ID)).Running);
    }

    [Fact]
    public async Task Image_events_are_received_until_the_monitor_is_cancelled()
    {
        var events = new ProgressRecorder<Message>();
        using var monitor = new CancellationTokenSource(Limit);
        var watching = _client.System.MonitorEventsAsync(new ContainerEventsParameters(), events, monitor.Token);
        await _daemon.UntilAsync("an event is received", async () =>
        {
            await _client.Images.TagImageAsync("box", new ImageTagParameters { RepositoryName = "other", Tag = "Tag1" });
            return events.All.Count > 0 ? "yes" : null;
        });
        Assert.Equal("tag", events.All[0].Action);
        Assert.Equal("other:Tag1", events.All[0].Actor!.Attributes!["name"]);
        await monitor.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watching);
        await _client.Images.DeleteImageAsync("other:Tag1", new ImageDeleteParameters());
        await Assert.ThrowsAsync<DockerImageNotFoundException>(() => _client.Images.InspectImageAsync("other:Tag1"));
    }

    /// <summary>Initializes the swarm as the client's own tests do: with an address that the machine does not have.</summary>
    [Fact]
    public async Task Swarm_with_a_translated_address_runs_services_and_shows_their_logs()
    {
        await _client.Swarm.InitSwarmAsync(new SwarmInitParameters { AdvertiseAddr = "10.10.10.10", ListenAddr = "127.0.0.1" });
        await Assert.ThrowsAsync<DockerSwarmNodeAlreadyParticipatingException>(() =>
            _client.Swarm.InitSwarmAsync(new SwarmInitParameters { AdvertiseAddr = "10.10.10.10", ListenAddr = "127.0.0.1" })
        );
        var service = await _client.Swarm.CreateServiceAsync(
            new ServiceCreateParameters
            {
                Service = new ServiceSpec
                {
                    Name = "speaker",
                    TaskTemplate = new TaskSpec
                    {
                        ContainerSpec = new ContainerSpec
                        {
                            Image = "box",
                            Command = PrintLoop,
                            StopSignal = "SIGKILL",
                        },
                    },
                },
            }
        );
        var byName = new ServiceListParameters
        {
            Filters = new Dictionary<string, IDictionary<string, bool>> { ["name"] = new Dictionary<string, bool> { ["speaker"] = true } },
        };
        Assert.Equal(service.ID, Assert.Single(await _client.Swarm.ListServicesAsync(byName)).ID);

        // The logs are requested before the first task runs.
        using var logs = await _client.Swarm.GetServiceLogsAsync(
            "speaker",
            false,
            new ServiceLogsParameters { Follow = true, ShowStdout = true }
        );
        var buffer = new byte[4096];
        using var limit = new CancellationTokenSource(Limit);
        var read = await logs.ReadOutputAsync(buffer, 0, buffer.Length, limit.Token);
        Assert.StartsWith("said", Encoding.UTF8.GetString(buffer, 0, read.Count), StringComparison.Ordinal);
        await _client.Swarm.RemoveServiceAsync(service.ID!);
        await _client.Swarm.LeaveSwarmAsync(new SwarmLeaveParameters { Force = true });
    }

    [Fact]
    public async Task Error_responses_become_client_exceptions()
    {
        await Assert.ThrowsAsync<DockerContainerNotFoundException>(() =>
            _client.Containers.StartContainerAsync("nobody", new ContainerStartParameters())
        );
        await Assert.ThrowsAsync<DockerApiException>(() =>
            _client.Images.CreateImageAsync(
                new ImagesCreateParameters { FromImage = "no&image//name", Tag = "1" },
                null,
                new ProgressRecorder<JSONMessage>()
            )
        );
    }

    private async Task<string> StartAsync(params string[] command)
    {
        var created = await _client.Containers.CreateContainerAsync(new CreateContainerParameters { Image = "box", Cmd = command });
        Assert.True(await _client.Containers.StartContainerAsync(created.ID, new ContainerStartParameters()));
        return created.ID;
    }

    /// <summary>Records reported values synchronously and in order.</summary>
    private sealed class ProgressRecorder<T> : IProgress<T>
    {
        private readonly TaskCompletionSource _first = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly Lock _lock = new();
        private readonly List<T> _all = [];

        public IReadOnlyList<T> All
        {
            get
            {
                lock (_lock)
                {
                    return [.. _all];
                }
            }
        }

        public Task FirstAsync() => _first.Task.WaitAsync(Limit);

        public void Report(T value)
        {
            lock (_lock)
            {
                _all.Add(value);
            }

            _first.TrySetResult();
        }
    }
}
