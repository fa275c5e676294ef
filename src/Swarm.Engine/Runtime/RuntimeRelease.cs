using Swarm.Images;
using Swarm.Linux;

namespace Swarm.Engine.Runtime;

/// <summary>What an OCI runtime says that it is. The name of its file does not tell, because it may be a script.</summary>
/// <param name="Version">`null` if it prints no number.</param>
internal sealed record RuntimeRelease(string Name, Version? Version)
{
    public static readonly RuntimeRelease Unknown = new("", null);

    /// <summary>The oldest versions that are tested (docs/reference/installation.md).</summary>
    private static readonly Version OldestCrun = new(0, 17),
        OldestRunc = new(1, 1);

    /// <summary>Whether the runtime applies the filter in <see cref="SeccompCache.Annotation"/>.</summary>
    public bool TakesCompiledSeccomp => Name == "crun" && Version >= new Version(0, 18);

    /// <summary>Whether the runtime ignores the mount option "rro", and leaves submounts writable.</summary>
    public bool IgnoresRecursiveReadOnly => Name == "crun" && Version < new Version(1, 4);

    /// <summary>Whether the runtime wants the ID mappings also of a user namespace that exists. crun would write them again.</summary>
    public bool NeedsIdMappings => Name == "runc";

    /// <summary>Reads the output of `--version`, which begins like "crun version 1.8.1".</summary>
    public static RuntimeRelease Parse(string output) =>
        output.Split('\n')[0].Split(' ') is [var name, "version", var version, ..] ? new(name, VersionText.Find(version)) : Unknown;

    /// <exception cref="EngineException">500: the runtime is older than those that are known to work.</exception>
    public void RequireSupported()
    {
        var oldest = Name switch
        {
            "crun" => OldestCrun,
            "runc" => OldestRunc,
            _ => null,
        };
        if (Version is not null && Version < oldest)
        {
            throw new EngineException(500, $"{Name} {Version} is too old: install {Name} {oldest} or later");
        }
    }
}
