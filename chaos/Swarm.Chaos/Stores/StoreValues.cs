using System.Globalization;
using System.Text.RegularExpressions;

namespace Swarm.Chaos.Stores;

/// <summary>
/// The values of one workload. Each is written once, so it identifies its write. They have eight digits and begin with 7, so that
/// they can be found among the IDs, dates and counts of an answer in any format. Thread-safe.
/// </summary>
/// <param name="workloads">The number of workloads, which may share a list.</param>
public sealed partial class StoreValues(int workload, int workloads = 1)
{
    public const int MaxWorkloads = 10;
    public const int PerWorkload = 1_000_000;
    private const int Lowest = 70_000_000;

    private int _used;

    /// <summary>
    /// Returns the values of an answer, each as often as it appears. One that was never sent is left out only if it belongs to another
    /// workload, or may be chance: a part of an ID, or one of several long numbers.
    /// </summary>
    public IReadOnlyList<string> In(string answer)
    {
        var (used, hasOtherNumbers) = (Volatile.Read(ref _used), OtherNumber().IsMatch(answer));
        return [.. Value().Matches(answer).Where(IsMeant).Select(match => match.Value)];

        bool IsMeant(Match match)
        {
            var (owner, number) = Math.DivRem(int.Parse(match.ValueSpan, CultureInfo.InvariantCulture) - Lowest, PerWorkload);
            if (owner == workload && number > 0 && number <= used)
            {
                return true;
            }

            return (owner == workload || owner >= workloads) && !hasOtherNumbers && WholeWord().IsMatch(answer, match.Index);
        }
    }

    /// <exception cref="RunException">All values are used.</exception>
    public string Next()
    {
        var number = Interlocked.Increment(ref _used);
        if (number >= PerWorkload)
        {
            throw new RunException($"a workload cannot write more than {PerWorkload - 1} values: increase its 'every'");
        }

        return $"{Lowest + (workload * PerWorkload) + number}";
    }

    [GeneratedRegex("(?<![0-9])7[0-9]{7}(?![0-9])")]
    private static partial Regex Value();

    [GeneratedRegex("[0-9]{9}|(?<![0-9])[0-689][0-9]{7}")]
    private static partial Regex OtherNumber();

    [GeneratedRegex(@"\G(?<![\w.-])[0-9]+(?![\w-])")]
    private static partial Regex WholeWord();
}
