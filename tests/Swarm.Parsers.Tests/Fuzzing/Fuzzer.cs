using System.Diagnostics;
using System.Globalization;
using System.Text.Json;

namespace Swarm.Parsers.Tests.Fuzzing;

/// <summary>A parser with the generator of its inputs.</summary>
/// <param name="Parse">Returns whether it accepts the input. It may also refuse it with the exception <paramref name="Refusal"/>.</param>
/// <param name="MaxAllocated">The bytes that any input may cost, in addition to a multiple of its length.</param>
internal sealed record Target(string Name, Func<Random, string> Generate, Func<string, bool> Parse, Type? Refusal, long MaxAllocated)
{
    /// <summary>Covers buffers, and the static data that the first input pays for.</summary>
    public const long Small = 16 << 20;

    public static Target Of<TRefusal>(string name, Func<Random, string> generate, Action<string> parse, long maxAllocated = Small)
    {
        return new(name, generate, Accept, typeof(TRefusal), maxAllocated);

        bool Accept(string input)
        {
            parse(input);
            return true;
        }
    }
}

/// <summary>Feeds parsers with generated inputs. An input depends only on its seed, so that a failure can be repeated.</summary>
internal sealed class Fuzzer(ITestOutputHelper output)
{
    private const int BytesPerCharacter = 1000;
    private const int MaxShown = 600;

    private readonly Dictionary<string, string> _faults = [];
    private volatile int _seed = Setting("SWARM_FUZZ_SEED");

    /// <param name="count">The number of inputs, unless SWARM_FUZZ_SECONDS asks for a time.</param>
    public void Run(int count, params Target[] targets)
    {
        var (first, time) = (_seed, TimeSpan.FromSeconds(Setting("SWARM_FUZZ_SECONDS")));
        var results = targets.Select(_ => new Results()).ToArray();
        var clock = Stopwatch.StartNew();
        var thread = new Thread(Feed, Cost.StackBytes) { IsBackground = true };
        thread.Start();
        for (var seen = _seed; !thread.Join(Cost.Patience); seen = _seed)
        {
            Assert.True(seen != _seed, $"{targets[seen % targets.Length].Name} does not end for the seed {seen}");
        }

        foreach (var (target, result) in targets.Zip(results))
        {
            output.WriteLine($"{target.Name}: {result}");
        }

        Assert.True(_faults.Count == 0, string.Join("\n\n", _faults.Values));

        // A generator that only makes valid or only invalid input tests half of its parser.
        Assert.All(results, result => Assert.InRange(result.Accepted, result.Inputs / 50, result.Inputs - 1));

        void Feed()
        {
            for (; time > TimeSpan.Zero ? clock.Elapsed < time : _seed < first + count; _seed++)
            {
                Try(targets[_seed % targets.Length], results[_seed % targets.Length]);
            }
        }
    }

    private void Try(Target target, Results results)
    {
        var input = target.Generate(new Random(_seed));
        var (before, start) = (GC.GetAllocatedBytesForCurrentThread(), Stopwatch.GetTimestamp());
        var failure = Record.Exception(() => results.Accepted += target.Parse(input) ? 1 : 0);
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        results.Add(_seed, allocated, Stopwatch.GetElapsedTime(start));
        if (failure is not null && target.Refusal?.IsInstanceOfType(failure) != true)
        {
            var place = failure.StackTrace?.Split('\n').FirstOrDefault(line => line.Contains("Swarm.", StringComparison.Ordinal));
            Report($"{failure.GetType().Name}{place}", failure.Message);
        }

        if (allocated > target.MaxAllocated + ((long)BytesPerCharacter * input.Length))
        {
            Report("too much memory", $"{allocated} bytes");
        }

        void Report(string kind, string detail) =>
            _faults.TryAdd(
                target.Name + kind,
                $"{target.Name}, SWARM_FUZZ_SEED={_seed}: {kind}: {Shown(detail)}\n{input.Length} characters: {Shown(input)}"
            );
    }

    private static string Shown(string text) => JsonSerializer.Serialize(text[..Math.Min(text.Length, MaxShown)]);

    private static int Setting(string name) => int.Parse(Environment.GetEnvironmentVariable(name) ?? "0", CultureInfo.InvariantCulture);

    private sealed class Results
    {
        private (long Bytes, int Seed) _largest;
        private (TimeSpan Time, int Seed) _slowest;

        public int Inputs { get; private set; }

        public int Accepted { get; set; }

        public void Add(int seed, long allocated, TimeSpan time)
        {
            Inputs++;
            _largest = allocated > _largest.Bytes ? (allocated, seed) : _largest;
            _slowest = time > _slowest.Time ? (time, seed) : _slowest;
        }

        public override string ToString() =>
            $"{Inputs} inputs, {Accepted} accepted; at most {_largest.Bytes >> 10} KiB (seed {_largest.Seed}) "
            + $"and {_slowest.Time.TotalMilliseconds:0} ms (seed {_slowest.Seed})";
    }
}
