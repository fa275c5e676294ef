using System.Globalization;
using System.Text;

namespace Swarm.Linux;

/// <summary>This process's adjustment for the out-of-memory killer, which children inherit: proc_pid_oom_score_adj(5).</summary>
public static class OomScore
{
    private const string FileName = "/proc/self/oom_score_adj";

    public static int Read() => int.Parse(File.ReadAllText(FileName), CultureInfo.InvariantCulture);

    /// <exception cref="UnauthorizedAccessException">The score is lower than this process may choose.</exception>
    public static void Write(int score)
    {
        using var file = File.OpenHandle(FileName, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.Write(file, Encoding.ASCII.GetBytes(score.ToString(CultureInfo.InvariantCulture)), 0);
    }
}
