using System.Text.RegularExpressions;

namespace Swarm.EndToEnd.Projects;

/// <summary>The steps that happen to nodes. In them, no task starts on other data than its predecessor's without a condition.</summary>
public sealed partial class ProjectLifeTests
{
    /// <summary>Each task first prints the written files that it sees.</summary>
    private const string Server = "sh -c 'echo sees $$(find /code /data /existing /init /image -name written-* 2>&-); exec httpd -f'";

    private string[] WithData => [$"shop_{_state.Db}", "shop_store"];

    private Task DrainAsync() =>
        KeepsDataAsync(async () =>
        {
            var node = Pick(["m1", "w1"]);
            await OkAsync("node", "update", "--availability", "drain", "--wait", node);
            await OkAsync("node", "update", "--availability", "active", node);
        });

    private Task MoveAsync() =>
        KeepsDataAsync(async () =>
        {
            var volumes = await OkAsync("volume", "ls", "--cluster", "-f", "state=current", "--format", "{{.Name}} {{.Users}}");
            var volume = Pick(Array.FindAll(volumes.Split('\n'), line => line.Contains(" shop_", StringComparison.Ordinal)));
            await OkAsync("volume", "move", volume.Split(' ')[0], Pick(["m1", "w1"]));
        });

    private Task LoseWorkerAsync() =>
        KeepsDataAsync(async () =>
        {
            await Lab.KillAsync(["w1"], daemonOnly: false, default);
            foreach (var service in WithData)
            {
                string[] tasks = ["service", "ps", "--no-trunc", "--format", "{{.Node}} {{.CurrentState}} {{.Error}}", service];
                await UntilAsync("fails over or waits", text => Regex.IsMatch(text, "m1 Running|Pending .*waiting for volume"), tasks);
            }

            await Lab.RestartAsync(["w1"], default);
        });

    private async Task KeepsDataAsync(Func<Task> step)
    {
        Dictionary<string, (string[] Files, string[] Starts)> before = [];
        foreach (var service in WithData)
        {
            before[service] = (await DataOfAsync(service), await StartsOfAsync(service));
        }

        await step();
        foreach (var (service, (files, starts)) in before)
        {
            await SettleAsync(service);
            var later = (await StartsOfAsync(service)).Except(starts).ToList();
            if (later.Exists(line => files.Except(line.Split(' ')).Any()))
            {
                output.WriteLine(string.Join('\n', later));
                await RecoverAsync(service, files);
            }

            Assert.Empty(files.Except(await DataOfAsync(service)));
        }

        await SettleAsync("shop_web");
    }

    /// <summary>Each volume that lacks a file must have a condition, and its remedy must bring the file back.</summary>
    private async Task RecoverAsync(string service, string[] files)
    {
        var lost = files.Except(await DataOfAsync(service)).Select(file => Path.GetDirectoryName(file)!).Distinct().ToList();
        Assert.NotEmpty(lost);
        var volumes = (await RecordsAsync(service)).Where(record => lost.Contains(record[1])).Select(record => record[3]).ToList();
        await OkAsync("service", "scale", $"{service}=0");
        foreach (var volume in volumes.Select(name => name == "anonymous" ? "shop_store_" : $"{name} "))
        {
            var advice = await ExpectAsync($"`swarm volume recover {volume}", "doctor");
            var words = Regex.Match(advice, $"`swarm (volume recover {Regex.Escape(volume)}[^`]+)`").Groups[1].Value.Split(' ');
            await OkAsync(words);
            await ExpectAsync("m1", "volume", "ls", "--cluster", "-f", $"name={words[2]}", "-f", "state=aside");
            await OkAsync("volume", "discard", "--force", words[2], "m1");
        }

        await OkAsync("service", "scale", $"{service}=1");
    }

    private async Task SettleAsync(string service)
    {
        await ExpectNoAsync("Down", "node", "ls");
        string[] tasks = ["service", "ps", "-f", "desired-state=running", "--format", "{{.CurrentState}}{{.Error}}", service];
        await UntilAsync("shows running tasks", text => text.Split('\n').All(line => Regex.IsMatch(line, "^Running .* ago$")), tasks);
        await ExpectAsync("up", "exec", service, "echo", "up");
    }

    /// <summary>Lists the written files in the task's volumes. Those in copies are given up with the task.</summary>
    private async Task<string[]> DataOfAsync(string service)
    {
        var targets = (await RecordsAsync(service)).Where(record => record[3].Length > 0).Select(record => record[1]);
        return (await InTaskAsync($"find {string.Join(' ', targets)} -name 'written-*'", service)).Split(
            '\n',
            StringSplitOptions.RemoveEmptyEntries
        );
    }

    private async Task<string[]> StartsOfAsync(string service) => (await OkAsync("service", "logs", service)).Split('\n');
}
