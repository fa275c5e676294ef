using System.Globalization;
using Swarm.Images;

namespace Swarm.Lab.Network;

/// <summary>Quality of the link from one node to another, in this direction only. The default is a perfect link.</summary>
public readonly record struct LinkQuality
{
    /// <summary>Longest delay. A connection over a slower link does not open before it times out.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(10);
    private const long MinRate = 1000;
    private const long MaxRate = 100_000_000_000;

    public TimeSpan Delay { get; init; }

    /// <summary>Greatest random deviation from <see cref="Delay"/>, in both directions.</summary>
    public TimeSpan Jitter { get; init; }

    /// <summary>Share of the packets that are lost, from 0 to 1.</summary>
    public double Loss { get; init; }

    /// <summary>Share of the packets that arrive with a wrong bit, from 0 to 1.</summary>
    public double Corrupt { get; init; }

    /// <summary>Share of the packets that arrive twice, from 0 to 1.</summary>
    public double Duplicate { get; init; }

    /// <summary>Bits per second. Zero means no limit.</summary>
    public long Rate { get; init; }

    /// <summary>Lets <see cref="Jitter"/> change the order of packets.</summary>
    public bool Reorder { get; init; }

    /// <exception cref="LabException">A value is out of range.</exception>
    public LinkQuality Checked()
    {
        foreach (var share in (ReadOnlySpan<double>)[Loss, Corrupt, Duplicate])
        {
            Network.Loss.Checked(share);
        }

        if (Delay < TimeSpan.Zero || Delay > MaxDelay)
        {
            throw new LabException($"invalid delay of {Text(Delay)}: must be 0 to {Text(MaxDelay)}");
        }

        if (Jitter < TimeSpan.Zero || Jitter > Delay)
        {
            throw new LabException($"invalid jitter of {Text(Jitter)}: must be 0 to the delay ({Text(Delay)})");
        }

        if (Reorder && Jitter == TimeSpan.Zero)
        {
            throw new LabException("packets change their order only with jitter: add --jitter");
        }

        return Rate is 0 or (>= MinRate and <= MaxRate)
            ? this
            : throw new LabException($"invalid rate of {Rate} bit/s: must be 1kbit to 100gbit, or 0 for no limit");
    }

    /// <summary>Parses the values of a link. Null is a perfect link's value.</summary>
    /// <exception cref="LabException">A value is malformed.</exception>
    public static LinkQuality Parse(
        string? delay,
        string? jitter,
        string? loss,
        string? corrupt,
        string? duplicate,
        string? rate,
        bool reorder
    ) =>
        new()
        {
            Delay = ParseTime(delay ?? "0"),
            Jitter = ParseTime(jitter ?? "0"),
            Loss = Network.Loss.Parse(loss ?? "0"),
            Corrupt = Network.Loss.Parse(corrupt ?? "0"),
            Duplicate = Network.Loss.Parse(duplicate ?? "0"),
            Rate = ParseRate(rate ?? "0"),
            Reorder = reorder,
        };

    /// <summary>Parses a time such as `40ms`, `0.5ms` or `1.5s`.</summary>
    /// <exception cref="LabException">The text is malformed.</exception>
    public static TimeSpan ParseTime(string text)
    {
        var nanoseconds = GoDuration.ParseOrNull(text) ?? throw new LabException($"invalid time '{text}': use 40ms or 0.5s");
        return TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick);
    }

    /// <summary>Parses a rate such as `20mbit`, `500kbit` or `1gbit`, as tc(8) writes them.</summary>
    /// <returns>Bits per second.</returns>
    /// <exception cref="LabException">The text is malformed.</exception>
    public static long ParseRate(string text)
    {
        foreach (var (unit, bits) in (ReadOnlySpan<(string, long)>)[("kbit", 1000), ("mbit", 1_000_000), ("gbit", 1_000_000_000)])
        {
            if (text.EndsWith(unit, StringComparison.Ordinal) && TryParse(text[..^unit.Length], out var number))
            {
                return (long)Math.Min(number * bits, long.MaxValue / 2);
            }
        }

        return text == "0" ? 0 : throw new LabException($"invalid rate '{text}': use 20mbit, 500kbit or 1gbit");
    }

    public static string Text(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds:0.###} ms");

    public override string ToString()
    {
        var parts = new List<string>();
        Add(Delay > TimeSpan.Zero, "delay " + Text(Delay));
        Add(Jitter > TimeSpan.Zero, "jitter " + Text(Jitter) + (Reorder ? " with reordering" : ""));
        Add(Loss > 0, "loss " + Network.Loss.Text(Loss));
        Add(Corrupt > 0, "corruption " + Network.Loss.Text(Corrupt));
        Add(Duplicate > 0, "duplicates " + Network.Loss.Text(Duplicate));
        Add(Rate > 0, string.Create(CultureInfo.InvariantCulture, $"rate {Rate / 1e6:0.###} Mbit/s"));
        return string.Join(", ", parts);

        void Add(bool applies, string part)
        {
            if (applies)
            {
                parts.Add(part);
            }
        }
    }

    private static bool TryParse(string text, out double number) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out number);
}
