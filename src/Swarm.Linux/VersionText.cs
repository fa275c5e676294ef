namespace Swarm.Linux;

/// <summary>Reads the versions that kernels and programs print.</summary>
public static class VersionText
{
    /// <summary>Returns the first version in a text such as "6.1.0-18-amd64" or "nftables v1.0.6", or `null`.</summary>
    public static Version? Find(string text)
    {
        var numbers = text.SkipWhile(letter => !char.IsAsciiDigit(letter)).TakeWhile(letter => char.IsAsciiDigit(letter) || letter == '.');
        var parts = string.Concat(numbers).Split('.', StringSplitOptions.RemoveEmptyEntries);
        return Version.TryParse(string.Join('.', parts.Take(3)), out var version) ? version : null;
    }
}
