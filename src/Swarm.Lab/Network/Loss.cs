using System.Globalization;
using Swarm.Lab.State;

namespace Swarm.Lab.Network;

/// <summary>Computes random packet loss between nodes.</summary>
public static class Loss
{
    /// <summary>Denominator of nft's random match. A loss of 1 is <c>numgen random mod 10000 &lt; 10000</c>.</summary>
    public const int Scale = 10_000;

    /// <summary>Parses a share such as `20%` or `0.2`.</summary>
    /// <returns>A share, from 0 to 1.</returns>
    /// <exception cref="LabException">The text is malformed, or the share is outside 0..1.</exception>
    public static double Parse(string text)
    {
        var percent = text.EndsWith('%');
        return double.TryParse(percent ? text[..^1] : text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
            ? Checked(percent ? number / 100 : number)
            : throw new LabException($"invalid packet loss '{text}': use 20% or 0.2");
    }

    /// <exception cref="LabException">The ratio is outside 0..1.</exception>
    public static double Checked(double ratio) =>
        ratio is >= 0 and <= 1
            ? ratio
            : throw new LabException(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"invalid packet loss {ratio}: must be 0 (none) to 1 (all), or a percentage such as 2%"
                )
            );

    /// <summary>
    /// Returns the senders whose packets <paramref name="node"/> drops, grouped by their loss in parts of
    /// <see cref="Scale"/>. A lossy node loses both incoming and outgoing packets. The receiver drops the latter,
    /// because a drop at the sender would return an error to it. Between two lossy nodes, the higher loss applies.
    /// </summary>
    public static IEnumerable<(int Parts, IReadOnlyList<string> From)> Arriving(LabRecord lab, string node)
    {
        var own = lab.Node(node).Loss;
        return lab
            .Nodes.Where(n => n.Name != node)
            .Select(n => (n.Name, Parts: (int)Math.Round(Math.Max(own, n.Loss) * Scale)))
            .Where(n => n.Parts > 0)
            .GroupBy(n => n.Parts, n => n.Name)
            .Select(g => (g.Key, (IReadOnlyList<string>)[.. g]));
    }

    public static string Text(double ratio) => string.Create(CultureInfo.InvariantCulture, $"{ratio * 100:0.##}%");
}
