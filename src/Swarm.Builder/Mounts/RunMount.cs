using System.Globalization;
using System.Text;
using Swarm.Engine;
using Swarm.Images;
using Swarm.Images.Dockerfiles;

namespace Swarm.Builder.Mounts;

internal enum RunMountKind
{
    /// <summary>Files of the context, a stage or an image.</summary>
    Bind,

    /// <summary>A directory that persists between builds.</summary>
    Cache,
    Tmpfs,
    Secret,
    Ssh,
}

internal enum CacheSharing
{
    Shared,

    /// <summary>A concurrent step gets its own copy of the directory.</summary>
    Private,

    /// <summary>A concurrent step waits.</summary>
    Locked,
}

/// <summary>Parsed `RUN --mount=...` option.</summary>
internal sealed record RunMount
{
    private static readonly string[] Kinds = ["bind", "cache", "tmpfs", "secret", "ssh"];

    private static readonly string[] Keys =
    [
        "type",
        "target",
        "source",
        "from",
        "id",
        "readonly",
        "readwrite",
        "required",
        "env",
        "sharing",
        "size",
        "mode",
        "uid",
        "gid",
    ];

    public const int DefaultFolderMode = 0b111_101_101;

    private const int DefaultSecretMode = 0b100_000_000,
        DefaultSocketMode = 0b110_000_000;

    /// <summary>A cache directory for the builder's own use, locked by one user at a time.</summary>
    public static RunMount Exclusive { get; } =
        new()
        {
            Kind = RunMountKind.Cache,
            Sharing = CacheSharing.Locked,
            Mode = 0b111_000_000,
        };

    /// <summary>A cache directory for the builder's own use, whose users take its lock when they need it.</summary>
    public static RunMount Common { get; } = Exclusive with { Sharing = CacheSharing.Shared };

    public RunMountKind Kind { get; private set; }

    /// <summary>Empty for the working directory, or for the default path of secrets and SSH agents.</summary>
    public string Target { get; private set; } = "";

    public string Source { get; private set; } = "";

    /// <summary>A stage, an image or a named context; empty for the context, or for a cache that starts empty.</summary>
    public string From { get; private set; } = "";

    /// <summary>Empty for the target's path, or for the SSH agent "default".</summary>
    public string Id { get; private set; } = "";

    public bool Writable { get; private set; }

    public bool Required { get; private set; }

    /// <summary>Environment variable for a secret, in addition to or instead of a file.</summary>
    public string Variable { get; private set; } = "";

    public CacheSharing Sharing { get; private set; }

    /// <summary>Size of a tmpfs in bytes; 0 for no limit.</summary>
    public long Size { get; private set; }

    public int Mode { get; private set; }

    public uint Uid { get; private set; }

    public uint Gid { get; private set; }

    /// <summary>Returns the name by which the client knows a secret.</summary>
    /// <exception cref="EngineException">400: the option names no secret.</exception>
    public string SecretId() =>
        (Id.Length > 0 ? Id : Path.GetFileName(Target.Length > 0 ? Target : Source)) is { Length: > 0 } id
            ? id
            : throw EngineException.BadRequest("one of source, target required");

    /// <summary>Returns the name by which the client knows an SSH agent.</summary>
    public string AgentId() => Id.Length > 0 ? Id : "default";

    /// <exception cref="EngineException">400: malformed option.</exception>
    public static RunMount Parse(string text, Func<string, string> expand)
    {
        var fields = Fields(text).ConvertAll(field => field.Split('=', 2));
        var mount = new RunMount
        {
            Kind = KindOf(fields.Find(field => field[0].Equals("type", StringComparison.OrdinalIgnoreCase)), expand),
        };
        mount.Writable = mount.Kind is RunMountKind.Cache or RunMountKind.Tmpfs;
        mount.Mode = mount.Kind switch
        {
            RunMountKind.Secret => DefaultSecretMode,
            RunMountKind.Ssh => DefaultSocketMode,
            _ => DefaultFolderMode,
        };
        foreach (var field in fields)
        {
            mount.Set(field[0].ToLowerInvariant(), field is [_, var value] ? expand(value) : null, string.Join('=', field));
        }

        return mount;
    }

    private static RunMountKind KindOf(string[]? field, Func<string, string> expand) =>
        field is null
            ? RunMountKind.Bind
            : expand(field.ElementAtOrDefault(1) ?? "").ToLowerInvariant() switch
            {
                "bind" => RunMountKind.Bind,
                "cache" => RunMountKind.Cache,
                "tmpfs" => RunMountKind.Tmpfs,
                "secret" => RunMountKind.Secret,
                "ssh" => RunMountKind.Ssh,
                var other => throw EngineException.BadRequest($"unsupported mount type \"{other}\"{Suggestion.For(other, Kinds)}"),
            };

    private void Set(string key, string? value, string field)
    {
        switch (key)
        {
            case "type":
                break;
            case "target" or "dst" or "destination":
                Target = Required(value);
                break;
            case "source" or "src":
                Source = Required(value);
                break;
            case "from" when field.Contains('$', StringComparison.Ordinal):
                throw EngineException.BadRequest("'from' doesn't support variable expansion, define alias stage instead");
            case "from":
                From = Required(value);
                break;
            case "id":
                Id = Required(value);
                break;
            case "env" when Kind == RunMountKind.Secret:
                Variable = Required(value);
                break;
            case "ro" or "readonly":
                Writable = !Switch(value);
                break;
            case "rw" or "readwrite":
                Writable = Switch(value);
                break;
            case "required" when Kind is RunMountKind.Secret or RunMountKind.Ssh:
                this.Required = Switch(value);
                break;
            case "sharing" when Kind == RunMountKind.Cache:
                Sharing =
                    Enum.TryParse<CacheSharing>(value, ignoreCase: true, out var sharing) && !char.IsAsciiDigit(value![0])
                        ? sharing
                        : throw EngineException.BadRequest($"unsupported sharing value \"{value}\"");
                break;
            case "size" when Kind == RunMountKind.Tmpfs:
                Size = ByteSize.TryParse(Required(value), out var bytes) ? bytes : throw Invalid();
                break;
            case "mode" when Kind is not (RunMountKind.Bind or RunMountKind.Tmpfs):
                if (Required(value) is not { Length: > 0 and <= 5 } mode || mode.AsSpan().ContainsAnyExceptInRange('0', '7'))
                {
                    throw Invalid();
                }

                Mode = Convert.ToInt32(mode, 8);
                break;
            case "uid" when Kind is not (RunMountKind.Bind or RunMountKind.Tmpfs):
                Uid = Number();
                break;
            case "gid" when Kind is not (RunMountKind.Bind or RunMountKind.Tmpfs):
                Gid = Number();
                break;
            default:
                throw EngineException.BadRequest($"unexpected key '{key}' in '{field}'{Suggestion.For(key, Keys)}");
        }

        string Required(string? text) => text ?? throw EngineException.BadRequest($"invalid field '{field}' must be a key=value pair");

        bool Switch(string? text) =>
            text is null
            || (
                bool.TryParse(text, out var value)
                    ? value
                    : text switch
                    {
                        "1" => true,
                        "0" => false,
                        _ => throw Invalid(),
                    }
            );

        uint Number() =>
            uint.TryParse(Required(value), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : throw Invalid();

        EngineException Invalid() => EngineException.BadRequest($"invalid value for {key}: {value}");
    }

    /// <summary>Splits at commas outside double quotes.</summary>
    private static List<string> Fields(string text)
    {
        var fields = new List<string>();
        var field = new StringBuilder();
        var quoted = false;
        foreach (var c in text)
        {
            if (c == '"')
            {
                quoted = !quoted;
            }
            else if (c == ',' && !quoted)
            {
                fields.Add(field.ToString());
                field.Clear();
            }
            else
            {
                field.Append(c);
            }
        }

        fields.Add(field.ToString());
        return fields;
    }
}
