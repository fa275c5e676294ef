using System.Text;
using System.Text.Json.Nodes;

namespace Swarm.EndToEnd;

/// <summary>Raw API requests: differences between API versions, and clients that disconnect early.</summary>
public sealed class ContainerRequestTests : IAsyncLifetime
{
    private DaemonEnvironment _environment = null!;
    private DaemonProcess _daemon = null!;
    private HttpClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _environment = await DaemonEnvironment.OpenAsync();
        _daemon = await DaemonProcess.RunAsync(_environment, "r");
        await _daemon.DockerOkAsync("import", _environment.Image, "box");
        _client = UnixHttp.Open(_daemon.Host);
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _daemon.DisposeAsync();
        await _environment.DisposeAsync();
    }

    [Fact]
    public async Task Restart_and_stop_continue_after_the_client_disconnects()
    {
        await _daemon.DockerOkAsync(
            "run",
            "-d",
            "--name",
            "deaf",
            "box",
            "sh",
            "-c",
            "trap 'echo heard' TERM; trap 'exit 0' USR1; echo began; while true; do sleep 0.1; done"
        );
        await WaitForLineAsync("began");
        var first = await PidAsync();
        await DisconnectAfterSignalAsync("/containers/deaf/restart?t=600");
        await _daemon.DockerOkAsync("kill", "--signal", "USR1", "deaf");
        await _daemon.UntilAsync("the container runs again", async () =>
            await PidAsync() is var pid && pid != first && pid != "0" ? pid : null
        );

        await WaitForLineAsync("began", 2);
        await DisconnectAfterSignalAsync("/containers/deaf/stop?t=3");
        await _daemon.UntilAsync("the container is stopped", async () => await PidAsync() == "0" ? "yes" : null);
    }

    [Theory]
    [InlineData("{}", "config cannot be empty in order to create a container")]
    [InlineData("""{"HostConfig":{"AutoRemove":true}}""", "config cannot be empty in order to create a container")]
    [InlineData("""{"Image":""}""", "no command specified")]
    public async Task Create_request_without_a_configuration_is_refused(string body, string message)
    {
        Assert.Equal((400, message), await PostAsync("/v1.51/containers/create", body));
        Assert.Equal("", await _daemon.DockerOkAsync("ps", "-aq"));
    }

    [Fact]
    public async Task Only_newer_clients_can_create_containers_with_several_networks()
    {
        const string body = """{"Image":"box","Cmd":["cat"],"NetworkingConfig":{"EndpointsConfig":{"one":{},"two":{}}}}""";
        Assert.Equal((201, ""), await PostAsync("/v1.44/containers/create?name=new", body));
        Assert.Equal(
            (400, "Container cannot be created with multiple network endpoints: one, two"),
            await PostAsync("/v1.43/containers/create?name=old", body)
        );
        Assert.Equal(
            (201, ""),
            await PostAsync("/v1.43/containers/create?name=old", body.Replace(",\"two\":{}", "", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task Mac_address_from_older_clients_applies_to_the_only_network()
    {
        const string body =
            """{"Image":"box","Cmd":["cat"],"MacAddress":"02:42:ac:11:00:42","HostConfig":{"NetworkMode":"by-its-id"},"NetworkingConfig":{"EndpointsConfig":{"one":{}}}}""";
        Assert.Equal((201, ""), await PostAsync("/v1.43/containers/create?name=old", body));
        Assert.Equal(
            "02:42:ac:11:00:42",
            (await _daemon.DockerOkAsync("inspect", "--format", "{{.NetworkSettings.Networks.one.MacAddress}}", "old")).Trim()
        );
        Assert.Equal(
            (400, "conflicting options: mac-address and the network mode"),
            await PostAsync("/v1.43/containers/create", body.Replace("by-its-id", "host", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task Only_newer_clients_see_annotations_in_lists()
    {
        Assert.Equal(
            (201, ""),
            await PostAsync(
                "/v1.51/containers/create",
                """{"Image":"box","Cmd":["cat"],"HostConfig":{"Annotations":{"hello":"world"} } }"""
            )
        );
        Assert.Equal("world", (string?)(await ListedAsync("1.46"))["Annotations"]!["hello"]);
        Assert.False((await ListedAsync("1.45")).ContainsKey("Annotations"));
    }

    [Fact]
    public async Task Exec_cannot_be_started_twice()
    {
        await _daemon.DockerOkAsync("run", "-d", "--name", "busy", "box", "sleep", "1000");
        var id = await CreateExecAsync("""{"Cmd":["sleep","1000"],"AttachStdin":true,"Tty":true,"DetachKeys":"ctrl-a,b"}""");
        Assert.Equal("AWI=", (string?)JsonNode.Parse(await _client.GetStringAsync($"/v1.51/exec/{id}/json"))!["DetachKeys"]);

        var finished = await CreateExecAsync("""{"Cmd":["sh","-c","exit 0"]}""");
        foreach (var exec in (string[])[id, finished])
        {
            using var started = await _client.PostAsync(
                $"/v1.51/exec/{exec}/start",
                new StringContent("""{"Detach":true}""", Encoding.UTF8, "application/json")
            );
            Assert.Equal(200, (int)started.StatusCode);
        }

        Assert.Equal(
            (409, $"Error: Exec command {id} is already running"),
            await PostAsync($"/v1.51/exec/{id}/start", """{"Detach":true}""")
        );
        await _daemon.UntilAsync("the other command has exited", async () =>
            (bool)JsonNode.Parse(await _client.GetStringAsync($"/v1.51/exec/{finished}/json"))!["Running"]! ? null : "it has"
        );
        Assert.Equal(
            (409, $"Error: Exec command {finished} has already run"),
            await PostAsync($"/v1.51/exec/{finished}/start", """{"Detach":true}""")
        );

        async Task<string> CreateExecAsync(string body)
        {
            using var response = await _client.PostAsync(
                "/v1.51/containers/busy/exec",
                new StringContent(body, Encoding.UTF8, "application/json")
            );
            return (string)JsonNode.Parse(await response.Content.ReadAsStringAsync())!["Id"]!;
        }
    }

    [Fact]
    public async Task Image_events_include_the_image_s_labels()
    {
        await _daemon.DockerOkAsync("import", "--change", "LABEL a=b", _environment.Image, "labelled");
        await _daemon.DockerOkAsync("tag", "labelled", "labelled:two");
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 1;
        Assert.Equal(
            "tag labelled:latest b\ntag labelled:two b",
            await _daemon.DockerOkAsync(
                "events",
                "--since",
                "0",
                "--until",
                $"{now}",
                "--filter",
                "type=image",
                "--filter",
                "label=a=b",
                "--filter",
                "event=tag",
                "--format",
                "{{.Action}} {{.Actor.Attributes.name}} {{.Actor.Attributes.a}}"
            )
        );
    }

    [Fact]
    public async Task Only_newer_clients_see_container_counts_in_image_lists()
    {
        await _daemon.DockerOkAsync("create", "box", "true");
        Assert.Equal((1L, -1L), (await CountAsync("1.51"), await CountAsync("1.50")));

        async Task<long> CountAsync(string version) =>
            (long)JsonNode.Parse(await _client.GetStringAsync($"/v{version}/images/json"))![0]!["Containers"]!;
    }

    [Fact]
    public async Task Info_and_version_report_details_of_the_daemon()
    {
        var info = JsonNode.Parse(await _client.GetStringAsync("/v1.51/info"))!;
        Assert.Equal(
            ["Backing Filesystem", "Supports d_type", "Using metacopy", "Native Overlay Diff", "userxattr"],
            info["DriverStatus"]!.AsArray().Select(line => (string)line![0]!)
        );
        Assert.True((int)info["NFd"]! > 10);
        Assert.NotNull(info["ContainerdCommit"]!["ID"]);
        var older = JsonNode.Parse(await _client.GetStringAsync("/v1.48/info"))!;
        Assert.Equal(
            (null, (string)older["RuncCommit"]!["ID"]!),
            ((string?)info["RuncCommit"]!["Expected"], (string)older["RuncCommit"]!["Expected"]!)
        );
        Assert.Equal((null, false), ((bool?)info["BridgeNfIptables"], (bool)older["BridgeNfIptables"]!));
        var runtime = JsonNode.Parse(await _client.GetStringAsync("/v1.51/version"))!["Components"]![1]!;
        Assert.Matches("^[0-9]+[.][0-9]", (string)runtime["Version"]!);
        Assert.Equal((string)runtime["Details"]!["GitCommit"]!, (string)info["RuncCommit"]!["ID"]!);
    }

    [Fact]
    public async Task Inspecting_an_unknown_name_fails_with_no_such_object()
    {
        Assert.Contains(
            "No such object: nosuch",
            (await _daemon.DockerAsync("inspect", "nosuch")).Error,
            StringComparison.OrdinalIgnoreCase
        );
    }

    [Fact]
    public async Task Newer_clients_see_no_container_fields_in_image_configurations()
    {
        string[] always = ["Cmd", "Entrypoint", "Env", "Labels", "OnBuild", "User", "Volumes", "WorkingDir"];
        Assert.Equal(always, (await ConfigAsync("1.50")).Select(pair => pair.Key).Order());
        var older = await ConfigAsync("1.49");
        Assert.Superset(always.ToHashSet(), older.Select(pair => pair.Key).ToHashSet());
        Assert.Equal((false, ""), ((bool)older["Tty"]!, (string)older["Hostname"]!));

        async Task<JsonObject> ConfigAsync(string version) =>
            JsonNode.Parse(await _client.GetStringAsync($"/v{version}/images/box/json"))!["Config"]!.AsObject();
    }

    [Theory]
    [InlineData("cachefrom=x", "error reading cache-from: invalid character 'x' looking for beginning of value")]
    [InlineData("""labels={"a":1}""", "error reading labels: json: cannot unmarshal number 1 into Go value of type string")]
    [InlineData("""buildargs={} y""", "error reading build args: invalid character 'y' after top-level value")]
    public async Task Build_with_a_malformed_option_is_refused(string query, string message) =>
        Assert.Equal((400, message), await PostAsync("/v1.51/build?" + query, ""));

    private async Task<JsonObject> ListedAsync(string version) =>
        JsonNode.Parse(await _client.GetStringAsync($"/v{version}/containers/json?all=1"))!.AsArray().Single()!["HostConfig"]!.AsObject();

    /// <summary>Cancels a request as soon as the container has received the stop signal.</summary>
    private async Task DisconnectAfterSignalAsync(string request)
    {
        using var leaving = new CancellationTokenSource();
        var before = await CountLinesAsync("heard");
        var response = _client.PostAsync(request, null, leaving.Token);
        await _daemon.UntilAsync("the container has received the signal", async () =>
            await CountLinesAsync("heard") > before ? "yes" : null
        );
        await leaving.CancelAsync();
        await ((Task)response).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private Task WaitForLineAsync(string line, int times = 1) =>
        _daemon.UntilAsync(line, async () => await CountLinesAsync(line) >= times ? line : null);

    private async Task<int> CountLinesAsync(string line) =>
        (await _daemon.DockerOkAsync("logs", "deaf")).Split('\n').Count(said => said == line);

    private async Task<string> PidAsync() => await _daemon.DockerOkAsync("inspect", "-f", "{{.State.Pid}}", "deaf");

    private async Task<(int Status, string Message)> PostAsync(string path, string body)
    {
        using var content = new StringContent(body, Encoding.UTF8, "application/json");
        using var response = await _client.PostAsync(path, content);
        return ((int)response.StatusCode, (string?)JsonNode.Parse(await response.Content.ReadAsStringAsync())!["message"] ?? "");
    }
}
