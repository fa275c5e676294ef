namespace Swarm.Chaos;

/// <summary>Says what a wait is for, as soon as that has lasted longer than it usually does. It names each subject once.</summary>
internal sealed class Suspicions(Action<string> say, TimeSpan limit, TimeProvider time)
{
    /// <summary>A restart, or a queue that works, takes less.</summary>
    private static readonly TimeSpan Usual = TimeSpan.FromSeconds(2);

    private readonly long _start = time.GetTimestamp();
    private readonly Dictionary<string, long> _since = [];
    private readonly HashSet<string> _said = [];

    /// <param name="open">What is wrong now. The text for a subject may change from one call to the next.</param>
    public void Report(IReadOnlyList<(string Subject, Func<string> Text)> open)
    {
        _since.Keys.Except(open.Select(one => one.Subject)).ToList().ForEach(subject => _since.Remove(subject));
        foreach (var (subject, text) in open)
        {
            _since.TryAdd(subject, time.GetTimestamp());
            var left = limit - time.GetElapsedTime(_start);
            if (time.GetElapsedTime(_since[subject]) >= Usual && left > TimeSpan.Zero && _said.Add(subject))
            {
                say($"{text()}; waiting up to {left.TotalSeconds:0} s");
            }
        }
    }
}
