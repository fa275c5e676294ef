using System.Text.RegularExpressions;

namespace Swarm.Chaos.Stores;

/// <summary>
/// The values of one workload. Each is written once, so it identifies its write. They have eight digits and begin with 7, so that
/// they can be found among the IDs, dates and counts of an answer in any format. Thread-safe.
/// </summary>
internal sealed partial class StoreValues(int workload)
{
    public const int MaxWorkloads = 10;
    public const int PerWorkload = 1_000_000;
    private const int Lowest = 70_000_000;

    private int _used;

    public static IReadOnlyList<string> In(string answer) => [.. Value().Matches(answer).Select(match => match.Value).Distinct()];

    /// <exception cref="RunException">All values are used.</exception>
    public string Next()
    {
        var number = Interlocked.Increment(ref _used);
        if (number >= PerWorkload)
        {
            throw new RunException($"a workload cannot write more than {PerWorkload} values: increase its 'every'");
        }

        return $"{Lowest + (workload * PerWorkload) + number}";
    }

    [GeneratedRegex("(?<![0-9])7[0-9]{7}(?![0-9])")]
    private static partial Regex Value();
}
