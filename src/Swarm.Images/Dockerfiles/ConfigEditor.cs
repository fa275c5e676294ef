using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Swarm.Engine.Containers.Wire;
using Swarm.Linux;

namespace Swarm.Images.Dockerfiles;

/// <summary>
/// Applies the instructions that only change an image's configuration: for build steps, and for the --change options of
/// commit and import.
/// </summary>
public sealed class ConfigEditor(BuildArguments arguments, Dockerfile file)
{
    /// <summary>Ports are sorted, which costs as much as this many other entries.</summary>
    private const long EntriesOfPort = 6;

    private static readonly string[] DefaultShell = ["/bin/sh", "-c"];
    private static readonly HashSet<string> AllowedInChange =
    [
        "CMD",
        "ENTRYPOINT",
        "ENV",
        "EXPOSE",
        "HEALTHCHECK",
        "LABEL",
        "ONBUILD",
        "USER",
        "VOLUME",
        "WORKDIR",
        "STOPSIGNAL",
        "SHELL",
    ];

    private bool _commandSet;

    public ContainerConfig Config { get; set; } = new();

    public string Author { get; private set; } = "";

    public BuildArguments Arguments => arguments;

    public char Escape => file.Escape;

    public IReadOnlyList<string> Shell => Config.Shell is { Count: > 0 } shell ? shell : DefaultShell;

    /// <summary>Applies the instructions of `docker commit --change` or `docker import --change` to a configuration.</summary>
    /// <exception cref="EngineException">400: an instruction is malformed or not allowed.</exception>
    public static ContainerConfig Apply(ContainerConfig config, IEnumerable<string> changes)
    {
        var text = string.Join('\n', changes);
        if (text.Trim().Length == 0)
        {
            return config;
        }

        var file = DockerfileReader.Read(text) with { Escape = '\\' };
        var none = new Dictionary<string, string?>();
        var editor = new ConfigEditor(new BuildArguments(none, none), file) { Config = config };
        foreach (var instruction in file.Instructions)
        {
            if (!AllowedInChange.Contains(instruction.Name))
            {
                throw EngineException.BadRequest($"{instruction.Name.ToLowerInvariant()} is not a valid change command");
            }

            editor.Change(instruction);
        }

        return editor.Config;
    }

    /// <summary>Applies an instruction to the configuration. Returns its text for the image history.</summary>
    public string Change(Instruction instruction)
    {
        var text = Apply(instruction);
        file.Budget.Keep(text.Length);
        return text;
    }

    private string Apply(Instruction instruction) =>
        instruction.Name switch
        {
            "ARG" => Argument(instruction),
            "CMD" => Command(instruction),
            "ENTRYPOINT" => Entrypoint(instruction),
            "ENV" => Environment(instruction),
            "EXPOSE" => Expose(instruction),
            "HEALTHCHECK" => Healthcheck(instruction),
            "LABEL" => Label(instruction),
            "MAINTAINER" => Maintainer(instruction),
            "ONBUILD" => OnBuild(instruction),
            "SHELL" => SetShell(instruction),
            "STOPSIGNAL" => StopSignal(instruction),
            "USER" => User(instruction),
            "VOLUME" => Volume(instruction),
            "WORKDIR" => Workdir(instruction),
            var other => throw DockerfileReader.ErrorAt(instruction.Line, $"unknown instruction: {other}"),
        };

    private string Argument(Instruction instruction)
    {
        RejectFlags(instruction);
        var comment = new StringBuilder("ARG");
        var declared = BuildArguments.Read(instruction, Lookup, Arguments.IsOverridden, file);
        foreach (var (name, value) in arguments.IsBuildKit ? declared : declared.ToList())
        {
            arguments.Declare(name, value);
            comment.Append(' ').Append(name).Append(value is null ? "" : "=" + value);
        }

        return comment.ToString();
    }

    private string Command(Instruction instruction)
    {
        RejectFlags(instruction);
        var command = ShellOrExec(instruction.Arguments);
        Config = Config with { Cmd = command };
        _commandSet = true;
        return $"CMD {Quoted(command)}";
    }

    private string Entrypoint(Instruction instruction)
    {
        RejectFlags(instruction);
        var command = instruction.Arguments.Length == 0 ? null : ShellOrExec(instruction.Arguments);

        // A new entrypoint resets the command inherited from the base image.
        Config = Config with { Entrypoint = command is { Count: > 0 } ? command : null, Cmd = _commandSet ? Config.Cmd : null };
        return $"ENTRYPOINT {Quoted(command ?? [])}";
    }

    private string Environment(Instruction instruction)
    {
        RejectFlags(instruction);
        var comment = new StringBuilder("ENV");
        var environment = (Config.Env ?? []).ToList();
        var pairs = ExpandedPairs(instruction);
        file.Budget.Step(CopyOf(environment.Count));

        // A single variable is found faster than all are indexed.
        var positions = pairs.Count > 1 ? EnvironmentEntries.PositionsOf(environment, file.Budget) : null;
        foreach (var (name, value) in pairs)
        {
            arguments.Override(name);
            var at = positions?.GetValueOrDefault(name, -1) ?? EnvironmentEntries.IndexOf(environment, name, file.Budget);
            var entry = $"{name}={value}";
            if (at >= 0)
            {
                environment[at] = entry;
            }
            else
            {
                positions?.Add(name, environment.Count);
                environment.Add(entry);
            }

            comment.Append(' ').Append(entry);
        }

        Config = Config with { Env = environment };
        return comment.ToString();
    }

    private string Expose(Instruction instruction)
    {
        RejectFlags(instruction);
        var named = new List<string>();
        foreach (var word in Words.Split(Expand(Required(instruction)), Escape))
        {
            var count = named.Count;
            named.AddRange(PortWord.Ports(word));
            file.Budget.Entries(EntriesOfPort * (named.Count - count));
        }

        named.Sort(StringComparer.Ordinal);
        file.Budget.Entries(EntriesOfPort * (Config.ExposedPorts?.Count ?? 0));
        var ports = named.Union(Config.ExposedPorts?.Keys.AsEnumerable() ?? []).Order(StringComparer.Ordinal);
        Config = Config with { ExposedPorts = ports.ToDictionary(port => port, _ => new EmptyObject()) };
        return $"EXPOSE {string.Join(' ', named)}";
    }

    private string Healthcheck(Instruction instruction)
    {
        var flags = InstructionFlags.Read(instruction, "interval", "timeout", "start-period", "start-interval", "retries");
        var parts = Required(instruction).Split([' ', '\t'], 2);
        var kind = parts[0].ToUpperInvariant();
        if (kind == "NONE")
        {
            if (parts.Length > 1)
            {
                throw EngineException.BadRequest("HEALTHCHECK NONE takes no arguments");
            }

            Config = Config with { Healthcheck = new HealthConfig { Test = ["NONE"] } };
        }
        else if (kind == "CMD")
        {
            var text = parts.ElementAtOrDefault(1)?.Trim() ?? "";
            var exec = Words.Json(text);
            if (exec is { Count: 0 } || text.Length == 0)
            {
                throw EngineException.BadRequest("Missing command after HEALTHCHECK CMD");
            }

            Config = Config with
            {
                Healthcheck = new HealthConfig
                {
                    Test = exec is null ? ["CMD-SHELL", text] : ["CMD", .. exec],
                    Interval = HealthFlags.Interval(flags, "interval"),
                    Timeout = HealthFlags.Interval(flags, "timeout"),
                    StartPeriod = HealthFlags.Interval(flags, "start-period"),
                    StartInterval = HealthFlags.Interval(flags, "start-interval"),
                    Retries = HealthFlags.Retries(flags),
                },
            };
        }
        else
        {
            throw EngineException.BadRequest($"Unknown type \"{kind}\" in HEALTHCHECK (try CMD)");
        }

        return $"HEALTHCHECK {string.Join(' ', [.. instruction.Flags, instruction.Arguments])}";
    }

    private string Label(Instruction instruction)
    {
        RejectFlags(instruction);
        file.Budget.Step(CopyOf(Config.Labels?.Count));
        var labels = new Dictionary<string, string>(Config.Labels ?? []);
        var comment = new StringBuilder("LABEL");
        foreach (var (name, value) in ExpandedPairs(instruction))
        {
            labels[name] = value;
            comment.Append(' ').Append(name).Append('=').Append(value);
        }

        Config = Config with { Labels = labels };
        return comment.ToString();
    }

    private string Maintainer(Instruction instruction)
    {
        RejectFlags(instruction);
        Author = Required(instruction);
        return $"MAINTAINER {Author}";
    }

    private string OnBuild(Instruction instruction)
    {
        RejectFlags(instruction);

        // The instruction itself is validated when the trigger runs.
        var trigger = Required(instruction).Split([' ', '\t'], 2)[0].ToUpperInvariant();
        if (trigger == "ONBUILD")
        {
            throw EngineException.BadRequest("Chaining ONBUILD via `ONBUILD ONBUILD` isn't allowed");
        }

        if (trigger is "FROM" or "MAINTAINER")
        {
            throw EngineException.BadRequest($"{trigger} isn't allowed as an ONBUILD trigger");
        }

        var whole = instruction.Arguments + string.Concat(instruction.Documents.Select(document => $"\n{document.Content}{document.Name}"));
        file.Budget.Entries(Config.OnBuild?.Count ?? 0);
        Config = Config with { OnBuild = [.. Config.OnBuild ?? [], whole] };
        return $"ONBUILD {whole}";
    }

    private string SetShell(Instruction instruction)
    {
        RejectFlags(instruction);
        var shell = Words.Json(Required(instruction))
            ?? throw EngineException.BadRequest("SHELL requires the arguments to be in JSON form");
        Config = shell.Count > 0 ? Config with { Shell = shell } : throw EngineException.BadRequest("SHELL requires at least one argument");
        return $"SHELL {Quoted(shell)}";
    }

    private string StopSignal(Instruction instruction)
    {
        RejectFlags(instruction);
        var signal = Expand(Required(instruction));
        Signals.Parse(signal, Signal.Terminate);
        Config = Config with { StopSignal = signal };
        return $"STOPSIGNAL {signal}";
    }

    private string User(Instruction instruction)
    {
        RejectFlags(instruction);
        var user = Expand(Required(instruction));
        Config = Config with { User = user };
        return $"USER {user}";
    }

    private string Volume(Instruction instruction)
    {
        RejectFlags(instruction);
        Required(instruction);
        var named = Words.JsonOrSplit(instruction, Escape).ConvertAll(Expand);
        if (named.Exists(volume => volume.Trim().Length == 0))
        {
            throw EngineException.BadRequest("VOLUME specified can not be an empty string");
        }

        file.Budget.Step(CopyOf(Config.Volumes?.Count));
        var volumes = new Dictionary<string, EmptyObject>(Config.Volumes ?? []);
        named.ForEach(volume => volumes[volume] = new EmptyObject());
        Config = Config with { Volumes = volumes };
        return $"VOLUME [{string.Join(' ', named)}]";
    }

    private string Workdir(Instruction instruction)
    {
        RejectFlags(instruction);
        var given = Expand(Required(instruction));
        if (given.Length == 0 && !arguments.IsBuildKit)
        {
            throw EngineException.BadRequest("cannot normalize nothing");
        }

        // BuildKit keeps an absolute path as it is written.
        var isKept = arguments.IsBuildKit && given.StartsWith('/');
        Config = Config with { WorkingDir = isKept ? given : InstructionPath.Resolve(Config.WorkingDir ?? "", given) };
        return $"WORKDIR {Config.WorkingDir}";
    }

    /// <summary>Expands all pairs before any of them takes effect.</summary>
    private List<(string Name, string Value)> ExpandedPairs(Instruction instruction)
    {
        var pairs = new List<(string, string)>();
        foreach (var (name, value) in Words.Pairs(instruction, Escape))
        {
            pairs.Add((Expand(name), Expand(value)));
        }

        return pairs;
    }

    public string Expand(string word) => file.Expand(word, Lookup);

    public string? Lookup(string name)
    {
        var environment = arguments.Hides(name) ? [] : Config.Env ?? [];
        if (EnvironmentEntries.IndexOf(environment, name, file.Budget) is >= 0 and var at && environment[at].Length > name.Length)
        {
            return environment[at][(name.Length + 1)..];
        }

        return arguments.Find(name);
    }

    public IReadOnlyList<string> ShellOrExec(string arguments) => Words.Json(arguments) ?? (IReadOnlyList<string>)[.. Shell, arguments];

    /// <summary>Returns the steps of copying a collection without hashing its entries.</summary>
    private static long CopyOf(int? count) => 8L * (count ?? 0);

    private static void RejectFlags(Instruction instruction) => InstructionFlags.Read(instruction);

    public static string Required(Instruction instruction) =>
        instruction.Arguments.Length > 0
            ? instruction.Arguments
            : throw DockerfileReader.ErrorAt(instruction.Line, $"{instruction.Name} requires at least one argument");

    /// <summary>Formats a list as ["a" "b"], like Docker's image history.</summary>
    private static string Quoted(IReadOnlyList<string> words) => $"[{string.Join(' ', words.Select(Quote))}]";

    private static string Quote(string word) =>
        $"\"{JsonEncodedText.Encode(Encoding.UTF8.GetBytes(word), JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";
}
