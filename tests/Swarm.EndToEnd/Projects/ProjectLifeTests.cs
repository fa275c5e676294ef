using System.Globalization;
using System.Text.RegularExpressions;

namespace Swarm.EndToEnd.Projects;

/// <summary>
/// Takes a project through random steps, and follows the remedies of each refusal except --force. After each step no written file is gone,
/// and after each successful deployment the tasks have the edits.
/// </summary>
public sealed partial class ProjectLifeTests(ITestOutputHelper output) : ProjectLab
{
    private const int Steps = 30,
        MaxRemedies = 5;

    private const string OfImage = "/image";

    private readonly Source[] _sources =
    [
        new("/code", "db", HasFiles: true),
        new("/data", "db", HasFiles: false),
        new("/existing", "db", HasFiles: true) { Option = ":data" },
        new("/conf", "db", HasFiles: true) { Option = ":ro" },
        new("/site", "web", HasFiles: true),
        new("/init", "store", HasFiles: true),
        new(OfImage, "store", HasFiles: false),
    ];

    /// <summary>The names of all files that must be on some disk.</summary>
    private readonly List<string> _stored = [];

    private Random _random = null!;
    private (string Db, int Replicas, int Number) _state = ("db", 1, 0);

    public static TheoryData<int> Seeds => [.. Enumerable.Range(Setting("SWARM_PROJECT_SEED", 1), Setting("SWARM_PROJECT_RUNS", 2))];

    [Theory]
    [Trait("Needs", "Native")]
    [MemberData(nameof(Seeds))]
    [Trait(Needs.Name, Needs.Night)]
    public async Task No_written_file_is_lost_and_success_means_that_the_edits_have_arrived(int seed)
    {
        _random = new Random(seed);
        Func<Task>[] steps =
        [
            EditAsync,
            EditAsync,
            WriteAsync,
            WriteAsync,
            CheckOutAsync,
            RenameAsync,
            RespellAsync,
            ScaleAsync,
            RollBackAsync,
            RemoveAsync,
            PruneAsync,
            CopyStackAsync,
            WriteAsync,
            DrainAsync,
            MoveAsync,
            LoseWorkerAsync,
        ];
        await BuildStoreAsync();
        await DeployWithRemediesAsync();
        while (++_state.Number <= Steps)
        {
            var step = Pick(steps);
            output.WriteLine($"{_state.Number}: {step.Method.Name}");
            await step();
            Assert.Empty(_stored.Except((await FindOnDisksAsync("written-*")).Split('\n').Select(Path.GetFileName)));
        }

        await DeployWithRemediesAsync();
    }

    private static int Setting(string name, int standard) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : standard;

    private T Pick<T>(T[] items) => items[_random.Next(items.Length)];

    private string ServiceOf(Source source) => $"shop_{(source.Service == "db" ? _state.Db : source.Service)}";

    private Task EditAsync()
    {
        Pick(_sources).Version = $"version-{_state.Number}";
        return DeployWithRemediesAsync();
    }

    /// <summary>A rollback may have changed the kind of the mount, so the service says what it is.</summary>
    private async Task WriteAsync()
    {
        var (source, name) = (Pick(Array.FindAll(_sources, one => one.Option != ":ro")), $"written-{_state.Number}");
        var record = (await RecordsAsync(ServiceOf(source))).Single(fields => fields[1] == source.Target);
        output.WriteLine(string.Join(':', record));
        await InTaskAsync($"echo data >{source.Target}/{name}", ServiceOf(source));
        _stored.AddRange(record[2] == "files" ? [] : [name]);
        source.Visible.AddRange(record[3].Length > 0 && source.Option != ":files" ? [name] : []);
    }

    /// <summary>Returns the source, the target, the kind and the volume of each mount.</summary>
    private async Task<IEnumerable<string[]>> RecordsAsync(string service)
    {
        var kinds = await OkAsync("service", "inspect", "-f", """{{index .Spec.Labels "swarm.stack.kinds"}}""", service);
        return kinds
            .Split(',')
            .Select(entry => entry.Split(':'))
            .Concat(
                service == "shop_store"
                    ?
                    [
                        ["", OfImage, "data", "anonymous"],
                    ]
                    : []
            );
    }

    private Task CheckOutAsync()
    {
        Checkout = $"checkout-{_state.Number}";
        return DeployWithRemediesAsync();
    }

    private Task RenameAsync()
    {
        _state.Db = $"db{_state.Number}";
        return DeployWithRemediesAsync();
    }

    private Task RespellAsync()
    {
        Pick(_sources).Parent = Pick([".", "./moved", $"./deep/{_state.Number}"]);
        return DeployWithRemediesAsync();
    }

    private Task ScaleAsync()
    {
        _state.Replicas = 3 - _state.Replicas;
        return DeployWithRemediesAsync();
    }

    private async Task RollBackAsync()
    {
        var result = await RunAsync("service", "rollback", "--quiet", ServiceOf(Pick(_sources)));
        output.WriteLine($"{result}");
        Assert.True(result.ExitCode == 0 || Regex.IsMatch(result.Error, "cannot restore|does not have a previous spec"), $"{result}");
    }

    private async Task RemoveAsync()
    {
        await OkAsync("stack", "rm", "--detach=false", "shop");
        await PruneAsync();
        _stored.RemoveAll(_sources[^1].Visible.Contains);
        _sources[^1].Visible.Clear();
        await Pick<Func<Task>>([DeployWithRemediesAsync, EditAsync, CheckOutAsync, RespellAsync, RenameAsync])();
    }

    private async Task CopyStackAsync()
    {
        var stack = $"copy{_state.Number}";
        await OkAsync([.. Deploy("--detach=false")[..^1], stack]);
        Assert.DoesNotContain("written", await InTaskAsync("ls /code /data", $"{stack}_{_state.Db}"), StringComparison.Ordinal);
        await OkAsync("stack", "rm", stack);
    }

    private async Task DeployWithRemediesAsync()
    {
        List<string> flags = ["--detach=false", "--quiet"];
        for (var remedies = 0; ; remedies++)
        {
            Save();
            var result = await RunAsync(Deploy([.. flags]));
            output.WriteLine($"{string.Join(' ', [.. _sources.Select(source => source.Line), .. flags])} {_state}\n{result}");
            if (result.ExitCode == 0)
            {
                break;
            }

            Assert.True(remedies < MaxRemedies, "the remedies do not help");
            Remedy(result.Error, flags);
        }

        foreach (var same in _sources.GroupBy(ServiceOf))
        {
            var seen = await InTaskAsync($"grep -rH . {string.Join(' ', same.Select(source => source.Target))} || true", same.Key);
            Assert.Empty(same.SelectMany(source => source.Expected).Except(seen.Split('\n')));
        }
    }

    private void Remedy(string message, List<string> flags)
    {
        var offered = Regex
            .Matches(message, @"`swarm stack deploy (--\S+) shop`")
            .Select(match => match.Groups[1].Value)
            .Except(flags)
            .ToList();
        var lines = Regex.Matches(message, @"\S+:(/\w+)(:files|:data)\b").ToArray();
        if (offered.Count > 0)
        {
            flags.AddRange(offered);
        }
        else if (message.Contains("use one replica", StringComparison.Ordinal))
        {
            _state.Replicas = 1;
        }
        else
        {
            Assert.True(lines.Length > 0, "the refusal has no remedy");
            var line = Pick(lines);
            var source = _sources.Single(one => one.Target == line.Groups[1].Value);
            source.Option = line.Groups[2].Value;
            source.Visible.RemoveAll(_ => source.Option == ":files");
        }
    }

    /// <summary>Only the first checkout has the photo.</summary>
    private void Save()
    {
        foreach (var source in _sources.Where(source => source.HasFiles))
        {
            Write($"{source.Parent}{source.Target}/file", source.Version);
            if (Checkout == "first")
            {
                Write($"{source.Parent}{source.Target}/photo", "data");
            }
        }

        var lines = _sources
            .SkipLast(1)
            .GroupBy(source => source.Service)
            .ToDictionary(same => same.Key, same => string.Join(", ", same.Select(source => source.Line)));
        Compose(
            $$"""
              {{_state.Db}}: {<<: *box, command: "{{Server}}", volumes: [{{lines["db"]}}], deploy: *quick}
              store: {<<: *box, command: "{{Server}}", image: store, volumes: [{{lines["store"]}}], deploy: *quick}
              web: {<<: *box, volumes: [{{lines["web"]}}], deploy: {<<: *quick, replicas: {{_state.Replicas}} } }
            """
        );
    }

    private sealed record Source(string Target, string Service, bool HasFiles)
    {
        public string Parent { get; set; } = ".";

        public string Option { get; set; } = "";

        public string Version { get; set; } = "version-0";

        /// <summary>The files that its task must see, unless the source is declared as files.</summary>
        public List<string> Visible { get; } = Target is "/code" or "/existing" ? ["photo"] : [];

        public string Line => $"'{Parent}{Target}:{Target}{Option}'";

        public IEnumerable<string> Expected =>
            Visible.Select(name => $"{Target}/{name}:data").Concat(HasFiles && Option != ":data" ? [$"{Target}/file:{Version}"] : []);
    }
}
