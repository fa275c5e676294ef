using Swarm.Simulation.Clock;

namespace Swarm.Store.Tests.Histories;

/// <summary>The time, the chance and the record of one history.</summary>
internal sealed class World
{
    /// <summary>More turns of the thread pool than this within one step are a loop without a pause.</summary>
    private const int MaxTurns = 10_000;

    /// <summary>A timestamp of 0 means "never" to DotNext.</summary>
    private static readonly TimeSpan Start = TimeSpan.FromHours(1);

    private static readonly int KeptSteps = int.TryParse(Environment.GetEnvironmentVariable("SWARM_HISTORY_STEPS"), out var kept)
        ? kept
        : 200;

    private readonly Queue<(TimeSpan At, Func<string> Text)> _steps = new();

    internal World(int seed)
    {
        Random = new Random(seed);
        Time.FireNext(Start);
    }

    internal Random Random { get; }

    internal SimulatedTime Time { get; } = new();

    /// <summary>The first rule that was broken. It ends the history.</summary>
    internal string? Violation { get; private set; }

    /// <summary>How often each kind of event has happened.</summary>
    internal SortedDictionary<string, int> Counts { get; } = new(StringComparer.Ordinal);

    internal IEnumerable<string> LastSteps => _steps.Select(step => $"{(step.At - Start).TotalSeconds, 8:0.000} {step.Text()}");

    internal void Record(Func<string> text)
    {
        _steps.Enqueue((Time.Elapsed, text));
        if (_steps.Count > KeptSteps)
        {
            _steps.Dequeue();
        }
    }

    internal void Record(string text) => Record(() => text);

    internal void Count(string what) => Counts[what] = Counts.GetValueOrDefault(what) + 1;

    internal void Violate(string what) => Violation ??= what;

    /// <summary>Lets work run beside its caller. An exception of it ends the history.</summary>
    internal void Watch(Task work) =>
        work.ContinueWith(
            failed => Violate($"{failed.Exception?.InnerException?.ToString() ?? "an operation was cancelled unasked"}"),
            CancellationToken.None,
            TaskContinuationOptions.NotOnRanToCompletion | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );

    internal bool Chance(double probability) => Random.NextDouble() < probability;

    internal T OneOf<T>(params IReadOnlyList<T> choices) => choices[Random.Next(choices.Count)];

    /// <summary>Returns a duration up to this limit. Each order of magnitude is equally likely.</summary>
    internal TimeSpan UpTo(int milliseconds) => TimeSpan.FromMilliseconds((int)Math.Pow(milliseconds + 1, Random.NextDouble()));

    internal ITimer After(TimeSpan delay, Action action) => Time.CreateTimer(_ => action(), null, delay, Timeout.InfiniteTimeSpan);

    internal Task DelayAsync(TimeSpan delay) => Task.Delay(delay, Time);

    /// <summary>Waits until the present step has ended. A short delay alone could fire within it.</summary>
    internal async Task LaterStepAsync()
    {
        var step = Counts["steps"];
        while (Counts["steps"] == step)
        {
            await DelayAsync(TimeSpan.FromMilliseconds(2));
        }
    }

    /// <summary>Fires the next timer, sometimes together with others, and runs all work that follows from that.</summary>
    internal async Task StepAsync()
    {
        Count("steps");
        Time.FireNext(Time.Elapsed + TimeSpan.FromSeconds(1));
        while (Chance(0.3) && Time.FireNext(Time.Elapsed + TimeSpan.FromMilliseconds(1)))
        {
            Count("overlaps");
        }

        for (var turns = 0; ThreadPool.PendingWorkItemCount > 0; turns++)
        {
            if (turns == MaxTurns)
            {
                Violate("a manager loops without a pause");
                return;
            }

            await Task.Yield();
        }
    }
}
