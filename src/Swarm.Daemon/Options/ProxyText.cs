namespace Swarm.Daemon.Options;

/// <summary>Hides the user name and password in a proxy's URL.</summary>
internal static class ProxyText
{
    public static string Masked(string url)
    {
        var scheme = url.IndexOf("://", StringComparison.Ordinal);
        var start = scheme < 0 ? 0 : scheme + 3;
        var end = url.IndexOfAny(['/', '?', '#'], start);
        var at = url.LastIndexOf('@', end < 0 ? url.Length - 1 : end);
        return at < start ? url : $"{url[..start]}xxxxx:xxxxx{url[at..]}";
    }
}
