namespace Swarm.Cli.Tests.Differential;

/// <summary>Each flag that a command accepts changes its requests, its output or its exit status.</summary>
public sealed class FlagEffectTests
{
    /// <summary>Commands that need more than <see cref="RecordingEngine"/>, and have tests of their own.</summary>
    private static readonly string[] Elsewhere =
    [
        .. "builder build,buildx build,image build,container cp,container stats,context,login,manifest,system import".Split(','),
        .. "swarm ca,swarm unlock,service logs,service run,service upgrade-check,stack config,stack rm,volume move,volume recover".Split(
            ','
        ),
    ];

    /// <summary>Flags that act only on a terminal, on signals, or while tasks run.</summary>
    private static readonly string[] Unobservable =
    [
        "container attach --sig-proxy",
        "container run --sig-proxy",
        "image load --quiet",
        "stack rollback --detach",
        .. new[] { "service create", "service update", "service scale", "service rollback", "service promote", "stack deploy" }.SelectMany(
            command => new[] { $"{command} --detach", $"{command} --quiet" }
        ),
    ];

    /// <summary>The arguments of a command, where its usage does not say enough.</summary>
    private static readonly Dictionary<string, string> Arguments = new()
    {
        ["container exec"] = "web true",
        ["container update"] = "--cpu-shares=9 web",
        ["image import"] = "~/vars.env",
        ["image tag"] = "app:1 app:2",
        ["container rename"] = "web other",
        ["volume discard"] = "data w1",
        ["network connect"] = "front web",
        ["network disconnect"] = "front web",
        ["network create"] = "--subnet=10.1.0.0/16 new",
        ["secret create"] = "new ~/vars.env",
        ["config create"] = "new ~/vars.env",
        ["service create"] = "--detach app:1",
        ["service update"] = "--detach rich",
        ["service rollback"] = "--detach rich",
        ["service promote"] = "--detach rich",
        ["service scale"] = "--detach rich=3",
        ["stack deploy"] = "--compose-file=~/compose.yaml shop",
        ["swarm join"] = "10.0.0.1:2377",
        ["swarm join-token"] = "worker",
        ["inspect"] = "web",
        ["builder prune"] = "--force",
        ["container prune"] = "--force",
        ["image prune"] = "--force",
        ["network prune"] = "--force",
        ["system prune"] = "--force",
        ["volume prune"] = "--force",
        ["search"] = "app",
    };

    private static readonly Dictionary<string, string> Placeholders = new()
    {
        ["CONTAINER"] = "web",
        ["IMAGE"] = "app:1",
        ["NAME"] = "app",
        ["NETWORK"] = "front",
        ["VOLUME"] = "data",
        ["SERVICE"] = "rich",
        ["STACK"] = "shop",
        ["NODE"] = "m1",
        ["self"] = "m1",
        ["SECRET"] = "key",
        ["CONFIG"] = "key",
    };

    /// <summary>Two lines, for flags that need company or a value of their own: the flag is in the second only.</summary>
    private static readonly Dictionary<string, (string Without, string With)> Special = new()
    {
        ["container run --quiet"] = ("--pull=always app:1", "--quiet --pull=always app:1"),
        ["container create --quiet"] = ("--pull=always app:1", "--quiet --pull=always app:1"),
        ["container start --detach-keys"] = ("--attach web", "--attach --detach-keys=ctrl-x web"),
        ["network create --aux-address"] = ("--subnet=10.1.0.0/16 new", "--subnet=10.1.0.0/16 --aux-address=a=10.1.0.9 new"),
        ["network rm --force"] = ("nowhere", "--force nowhere"),
        ["service update --no-resolve-image"] = ("-d --image=app:2 rich", "-d --image=app:2 --no-resolve-image rich"),
        ["service update --max-concurrent"] = ("-d job", "-d --max-concurrent=2 job"),
        ["stack deploy --env-file"] = ("-c ~/variable.yaml new", "-c ~/variable.yaml --env-file=~/labels.env new"),
        ["stack deploy --profile"] = ("-c ~/variable.yaml new", "-c ~/variable.yaml --profile=extra new"),
    };

    public static TheoryData<string> Commands
    {
        get
        {
            var tree = new CommandTree("docker");
            var grouped = tree.Groups.SelectMany(group => group.Commands, (group, entry) => $"{group.Name} {entry.Name}");
            return
            [
                .. grouped
                    .Concat(tree.Single.Select(entry => entry.Name))
                    .Where(command =>
                        !Elsewhere.Any(other => command == other || command.StartsWith(other + " ", StringComparison.Ordinal))
                    )
                    .Where(command => GeneratedLine.FlagsOf(command).Any()),
            ];
        }
    }

    [Theory]
    [MemberData(nameof(Commands))]
    public async Task No_flag_is_accepted_and_ignored(string command)
    {
        await using var bench = await ClientBench.StartAsync();
        bench.Write("variable.yaml", "services: {web: {image: 'app:${d:-1}'}, more: {image: 'app:1', profiles: [extra]}}");
        var usage = new CommandTree("docker").Find(command.Split(' '))!.Command.Usage;
        var arguments = Arguments.GetValueOrDefault(command) ?? Placeholders.GetValueOrDefault(usage.Split([' ', '[', '|'])[0], "");
        var plain = await EffectAsync(Split(arguments));
        Assert.True(plain.Run.Status == 0, plain.Run.Error);
        var ignored = new List<string>();
        foreach (var flag in GeneratedLine.FlagsOf(command).Where(flag => !Unobservable.Contains($"{command} --{flag.Name}")))
        {
            if (Special.TryGetValue($"{command} --{flag.Name}", out var lines))
            {
                ignored.AddRange(await EffectAsync(Split(lines.Without)) == await EffectAsync(Split(lines.With)) ? [flag.Name] : []);
                continue;
            }

            var effects = new List<(ClientRun Run, string Traces)>();
            foreach (var value in Samples.Of(flag).Take(flag.IsSwitch ? 3 : 1))
            {
                string[] given = [$"--{flag.Name}={value}"];
                var options = Split(arguments).TakeWhile(word => word.StartsWith('-')).ToArray();
                effects.Add(await EffectAsync([.. options, .. given, .. Split(arguments).Skip(options.Length)]));
            }

            ignored.AddRange(effects.TrueForAll(effect => effect == plain) ? [flag.Name] : []);
        }

        Assert.Empty(ignored);

        static string[] Split(string line) => line.Split(' ', StringSplitOptions.RemoveEmptyEntries);

        async Task<(ClientRun Run, string Traces)> EffectAsync(string[] words)
        {
            var outcome = await bench.OursAsync([.. command.Split(' '), .. words]);
            Assert.DoesNotContain("internal error", outcome.Run.Error);
            return (outcome.Run, bench.Traces);
        }
    }
}
