using System.Diagnostics;

namespace Swarm.Cli.Tests.Differential;

/// <summary>Runs command lines by either client against a <see cref="RecordingEngine"/>. In a word, ~/ is the bench's folder.</summary>
internal sealed class ClientBench(FakeEngine engine, DirectoryInfo folder) : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private static readonly Dictionary<string, string> Files = new()
    {
        ["vars.env"] = "# a comment\nA=from file\n\nD=\"quoted\" # kept\nPATH\nNOT_SET_ANYWHERE\n",
        ["odd.env"] = "PW=pa$word #1\n",
        ["labels.env"] = "a=from file\nd=4\n",
        ["profile.json"] = """{"defaultAction":"SCMP_ACT_ALLOW"}""",
        ["override.yaml"] = "version: '3.13'\nservices: {web: {image: 'app:2'}}",
        ["config.json"] = """{"auths":{"https://index.docker.io/v1/":{"auth":"dXNlcjpwYXNz"}}}""",
    };

    public static async Task<ClientBench> StartAsync()
    {
        var bench = new ClientBench(await RecordingEngine.StartAsync(), Directory.CreateTempSubdirectory("swarm-cli-tests-"));
        foreach (var (name, content) in Files)
        {
            bench.Write(name, content);
        }

        bench.WriteCompose([]);
        return bench;
    }

    /// <summary>All requests of the last command line, including those that only read, and whether it wrote the file "output".</summary>
    public string Traces =>
        string.Join('\n', engine.Requests.Order())
        + string.Concat(engine.Credentials)
        + File.Exists(Path.Combine(folder.FullName, "output"));

    public void Write(string name, string content) => File.WriteAllText(Path.Combine(folder.FullName, name), content);

    /// <summary>Writes compose.yaml, with one service that has these settings.</summary>
    public void WriteCompose(IReadOnlyList<(string Key, string Value)> settings)
    {
        const string deploy = "deploy.";
        var byPlace = settings.ToLookup(setting => setting.Key.StartsWith(deploy, StringComparison.Ordinal));
        Write(
            "compose.yaml",
            $$"""
            version: "3.13"
            services:
              web:
                image: app:1
                {{string.Join("\n    ", byPlace[false].Select(setting => $"{setting.Key}: {setting.Value}"))}}
                deploy: { {{string.Join(", ", byPlace[true].Select(setting => $"{setting.Key[deploy.Length..]}: {setting.Value}"))}} }
            networks: {front: {external: true}, own: {attachable: true} }
            volumes: {data: {} }
            secrets: {key: {external: true}, cert: {external: true} }
            configs: {key: {external: true}, cert: {external: true} }
            """
        );
    }

    public Task<Outcome> OursAsync(IEnumerable<string> words) =>
        RunAsync(words, all => ClientRun.OfAsync("docker", all).WaitAsync(Timeout));

    public Task<Outcome> DockersAsync(IEnumerable<string> words) => RunAsync(words, async all =>
        {
            var start = new ProcessStartInfo("docker", all)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            };
            using var process = Process.Start(start)!;
            process.StandardInput.Close();
            var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
            await process.WaitForExitAsync().WaitAsync(Timeout);
            return new ClientRun(process.ExitCode, await output, await error);
        });

    public async ValueTask DisposeAsync()
    {
        await engine.DisposeAsync();
        folder.Delete(recursive: true);
    }

    private async Task<Outcome> RunAsync(IEnumerable<string> words, Func<string[], Task<ClientRun>> run)
    {
        engine.Requests.Clear();
        engine.Credentials.Clear();
        File.Delete(Path.Combine(folder.FullName, "cid"));
        File.Delete(Path.Combine(folder.FullName, "output"));
        var result = await run([
            .. new[] { "--config", folder.FullName, "--host", engine.Client.Endpoint.Text },
            .. words.Select(word => word.Replace("~/", folder.FullName + "/", StringComparison.Ordinal)),
        ]);
        return Outcome.Of(result, [.. engine.Requests]);
    }
}
