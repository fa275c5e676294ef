using System.Globalization;
using System.Text;
using System.Text.Json;
using Swarm.Engine.Containers.Wire;
using Swarm.Linux;

namespace Swarm.Engine.Build.Dockerfiles;

/// <summary>
/// Applies the instructions that only change an image's configuration: for build steps, and for the --change options of
/// commit and import.
/// </summary>
internal sealed class ConfigEditor(BuildArguments arguments, char escape)
{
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

    public char Escape => escape;

    public IReadOnlyList<string> Shell => Config.Shell is { Count: > 0 } shell ? shell : DefaultShell;

    /// <summary>Applies the instructions of `docker commit --change` or `docker import --change` to a configuration.</summary>
    /// <exception cref="EngineException">400: an instruction is malformed or not allowed.</exception>
    public static ContainerConfig Apply(ContainerConfig config, IEnumerable<string> changes)
    {
        var editor = new ConfigEditor(new BuildArguments(new Dictionary<string, string?>(), new Dictionary<string, string?>()), '\\')
        {
            Config = config,
        };
        var text = string.Join('\n', changes);
        foreach (var instruction in text.Trim().Length == 0 ? [] : DockerfileReader.Read(text).Instructions)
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
    public string Change(Instruction instruction) =>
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
        var declared = BuildArguments.Read(instruction, Lookup, Arguments.IsOverridden, escape);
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
        foreach (var (name, value) in ExpandedPairs(instruction))
        {
            arguments.Override(name);
            var at = environment.FindIndex(entry => entry.Split('=', 2)[0] == name);
            var entry = $"{name}={value}";
            if (at >= 0)
            {
                environment[at] = entry;
            }
            else
            {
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
        var ports = new SortedDictionary<string, EmptyObject>(Config.ExposedPorts ?? [], StringComparer.Ordinal);
        var named = new List<string>();
        foreach (var word in Words.Split(Expand(Required(instruction)), escape))
        {
            named.AddRange(Ports(word));
        }

        named.Sort(StringComparer.Ordinal);
        named.ForEach(port => ports[port] = new EmptyObject());
        Config = Config with { ExposedPorts = new Dictionary<string, EmptyObject>(ports) };
        return $"EXPOSE {string.Join(' ', named)}";
    }

    /// <summary>Parses 80, 80/udp or 8000-8010/tcp. The host part before a colon is ignored.</summary>
    private static IEnumerable<string> Ports(string word)
    {
        var parts = word.Split('/', 2);
        var protocol = parts.ElementAtOrDefault(1)?.ToLowerInvariant() ?? "tcp";
        var range = parts[0][(parts[0].LastIndexOf(':') + 1)..].Split('-', 2);
        if (protocol is not ("tcp" or "udp" or "sctp"))
        {
            throw EngineException.BadRequest($"invalid proto: {protocol}");
        }

        if (!TryPort(range[0], out var first) || !TryPort(range[^1], out var last) || last < first)
        {
            throw EngineException.BadRequest($"invalid containerPort: {parts[0]}");
        }

        return Enumerable.Range(first, last - first + 1).Select(port => $"{port.ToString(CultureInfo.InvariantCulture)}/{protocol}");
    }

    private static bool TryPort(string text, out int port) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out port) && port is > 0 and <= 65535;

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
        var named = Words.JsonOrSplit(instruction, escape).ConvertAll(Expand);
        if (named.Exists(volume => volume.Trim().Length == 0))
        {
            throw EngineException.BadRequest("VOLUME specified can not be an empty string");
        }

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
        foreach (var (name, value) in Words.Pairs(instruction, escape))
        {
            pairs.Add((Expand(name), Expand(value)));
        }

        return pairs;
    }

    public string Expand(string word) => Expansion.Word(word, Lookup, escape);

    public string? Lookup(string name)
    {
        foreach (var entry in arguments.Hides(name) ? [] : Config.Env ?? [])
        {
            if (entry.Length > name.Length && entry[name.Length] == '=' && entry.StartsWith(name, StringComparison.Ordinal))
            {
                return entry[(name.Length + 1)..];
            }
        }

        return arguments.Find(name);
    }

    public IReadOnlyList<string> ShellOrExec(string arguments) => Words.Json(arguments) ?? (IReadOnlyList<string>)[.. Shell, arguments];

    private static void RejectFlags(Instruction instruction) => InstructionFlags.Read(instruction);

    public static string Required(Instruction instruction) =>
        instruction.Arguments.Length > 0
            ? instruction.Arguments
            : throw DockerfileReader.ErrorAt(instruction.Line, $"{instruction.Name} requires at least one argument");

    /// <summary>Formats a list as ["a" "b"], like Docker's image history.</summary>
    private static string Quoted(IReadOnlyList<string> words) => $"[{string.Join(' ', words.Select(Quote))}]";

    private static string Quote(string word) =>
        $"\"{JsonEncodedText.Encode(word, System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";
}
