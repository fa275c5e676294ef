using System.Globalization;
using Swarm.Engine.Containers.Wire;
using Swarm.Linux;

namespace Swarm.Engine.Runtime;

/// <summary>Writes the resource limits and the OOM score of a container's process.</summary>
/// <param name="canExceed">Whether the process may get more than the daemon has. Otherwise the daemon's values are the bounds.</param>
internal sealed class SpecLimits(bool canExceed)
{
    private const ulong SoftFiles = 1024;
    private const string Files = "nofile";

    /// <summary>The soft limit of open files is always set, because .NET raises the daemon's.</summary>
    public List<OciRlimit> Rlimits(IReadOnlyList<Ulimit>? ulimits)
    {
        var limits = (ulimits ?? []).Select(Rlimit).ToList();
        if (!limits.Exists(limit => limit.Type == "RLIMIT_NOFILE"))
        {
            var hard = ResourceLimits.Hard(Files);
            limits.Add(new OciRlimit("RLIMIT_NOFILE", hard, Math.Min(SoftFiles, hard)));
        }

        return limits;
    }

    /// <summary>Returns `null` if the process inherits the right score.</summary>
    public int? Score(int wanted)
    {
        var own = OomScore.Read();
        if (wanted == 0 && own == 0)
        {
            return null;
        }

        return canExceed ? wanted : Math.Max(wanted, own);
    }

    private OciRlimit Rlimit(Ulimit ulimit)
    {
        var hard = Math.Min(Number(ulimit.Hard), Highest(ulimit.Name));
        return new OciRlimit("RLIMIT_" + ulimit.Name.ToUpperInvariant(), hard, Math.Min(Number(ulimit.Soft), hard));

        static ulong Number(long limit) => limit < 0 ? ulong.MaxValue : (ulong)limit;
    }

    private ulong Highest(string name) =>
        (canExceed, name) switch
        {
            (false, _) => ResourceLimits.Hard(name),
            (true, Files) => ulong.Parse(File.ReadAllText("/proc/sys/fs/nr_open"), CultureInfo.InvariantCulture), // getrlimit(2)
            _ => ulong.MaxValue,
        };
}
