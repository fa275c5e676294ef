using System.Globalization;

namespace Swarm.Model;

/// <summary>Numbers the versions of a stack's secret or config: NAME, NAME.2, NAME.3 and so on.</summary>
/// <param name="First">The name of the first version.</param>
/// <param name="Key">The key in the compose file.</param>
public sealed record VersionNames(string First, string Key)
{
    /// <summary>Returns the number of an object, or 0 if it is not one of these versions.</summary>
    /// <param name="key">Its label <see cref="ProjectLabels.Key"/>.</param>
    public int NumberOf(string name, string? key)
    {
        if (name == First)
        {
            return 1;
        }

        var suffix = key == Key && name.StartsWith(First + ".", StringComparison.Ordinal) ? name[(First.Length + 1)..] : "";
        return int.TryParse(suffix, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 1 ? number : 0;
    }

    /// <summary>Returns the name that follows these numbers.</summary>
    public string After(IEnumerable<int> numbers)
    {
        var last = numbers.DefaultIfEmpty().Max();
        return last == 0 ? First : string.Create(CultureInfo.InvariantCulture, $"{First}.{last + 1}");
    }
}
