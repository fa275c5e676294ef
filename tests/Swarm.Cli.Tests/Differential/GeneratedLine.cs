namespace Swarm.Cli.Tests.Differential;

/// <summary>A command line, made of the flags that our client declares.</summary>
/// <param name="Command">Such as "service update".</param>
/// <param name="Compose">The settings of the service in the compose file, for `stack deploy`.</param>
internal sealed record GeneratedLine(
    string Command,
    IReadOnlyList<(Flag Flag, string Value)> Flags,
    IReadOnlyList<string> Words,
    IReadOnlyList<(string Key, string Value)> Compose
)
{
    public static readonly string[] Commands = ["run", "create", "service create", "service update", "stack deploy"];

    /// <summary>Flags that docker's client lacks, and those that wait for tasks, which the test's engine does not run.</summary>
    private static readonly string[] LeftOut =
    [
        "service create --detach",
        "service create --device",
        "service create --dry-run",
        "service create --privileged",
        "service update --detach",
        "service update --dry-run",
        "service update --group",
        "stack deploy --dry-run",
        "stack deploy --allow-rejected",
        "stack deploy --build",
        "stack deploy --detach",
        "stack deploy --env-file",
        "stack deploy --force",
        "stack deploy --keep-data",
        "stack deploy --message",
        "stack deploy --node",
        "stack deploy --profile",
        "stack deploy --rollback-on-failure",
        "stack deploy --stop-jobs",
    ];

    public static GeneratedLine Of(int seed)
    {
        var random = new Random(seed);
        var command = Pick(Commands);
        var declared = FlagsOf(command).Where(flag => !LeftOut.Contains($"{command} --{flag.Name}")).ToArray();
        var flags = new List<(Flag Flag, string Value)>();
        for (var count = random.Next(1, 4); flags.Count < count; )
        {
            var flag = Pick(declared);
            flags.Add((flag, ValueOf(flag)));

            // The same flag again, or its relative: --env-rm for --env-add, --cap-drop for --cap-add.
            if (random.Next(3) == 0)
            {
                var relative = Pick([.. declared.Where(other => other.Name.Split('-')[0] == flag.Name.Split('-')[0])]);
                flags.Add((relative, ValueOf(relative)));
            }
        }

        string[] arguments = command switch
        {
            "service create" =>
            [
                "--detach",
                Pick(["app", "app:1", "missing"]),
                .. Pick<string[]>([
                    [],
                    ["sh", "-c", "--a b"],
                ]),
            ],
            "service update" => ["--detach", Pick(["rich", "rich", "plain"])],
            "stack deploy" => ["--detach=true", Pick(["new", "shop"])],
            _ =>
            [
                "app:1",
                .. Pick<string[]>([
                    [],
                    ["sh", "-c", "--a b"],
                ]),
            ],
        };
        string[] file = command == "stack deploy" ? ["-c", "~/compose.yaml"] : [];
        var keys = file.Length > 0 ? random.GetItems([.. Samples.OfComposeKeys.Keys], random.Next(1, 5)).Distinct() : [];
        return new GeneratedLine(
            command,
            flags,
            [.. command.Split(' '), .. file, .. flags.SelectMany(Spell), .. arguments],
            [.. keys.Select(key => (key, Pick(Samples.OfComposeKeys[key])))]
        );

        T Pick<T>(T[] choices) => choices[random.Next(choices.Length)];

        // Values that come early in their list are valid, and are more likely: an invalid one hides what the other flags do.
        string ValueOf(Flag flag)
        {
            var values = Samples.Of(flag);
            return random.Next(20) == 0 && !flag.IsSwitch
                ? ""
                : values[Math.Min(random.Next(values.Length), random.Next(values.Length * 2))];
        }

        string[] Spell((Flag Flag, string Value) given) =>
            (random.Next(3), given.Flag, given.Value) switch
            {
                (0, { IsSwitch: true, Shorthand: { } letter }, "true") => [$"-{letter}"],
                (1, { IsSwitch: true }, "true") => ["--" + given.Flag.Name],
                (0, { IsSwitch: false, Shorthand: { } letter }, _) => [$"-{letter}", given.Value],
                (1, { IsSwitch: false }, _) => ["--" + given.Flag.Name, given.Value],
                _ => [$"--{given.Flag.Name}={given.Value}"],
            };
    }

    public static IEnumerable<Flag> FlagsOf(string command) => new CommandTree("docker").Find(command.Split(' '))!.Command.Flags.All;

    /// <summary>Returns the values that the line gives to a flag.</summary>
    public IEnumerable<string> this[string flag] => Flags.Where(given => given.Flag.Name == flag).Select(given => given.Value);

    public bool Has(params string[] flags) => Flags.Any(given => flags.Contains(given.Flag.Name));

    public override string ToString() =>
        string.Join(' ', Words.Select(word => word.Length == 0 || word.Contains(' ') ? $"'{word}'" : word))
        + string.Concat(Compose.Select(setting => $"  # {setting.Key}: {setting.Value}"));
}
