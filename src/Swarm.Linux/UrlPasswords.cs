using System.Text;

namespace Swarm.Linux;

/// <summary>Keeps the passwords of URLs out of messages, which end in logs of others, such as those of a CI.</summary>
public static class UrlPasswords
{
    private const string Scheme = "://",
        Masked = "xxxxx",
        Spaces = " \t\r\n";

    /// <summary>Masks the password of each scheme://user:password@host in a text. The URLs need not be valid.</summary>
    public static string Mask(string text)
    {
        if (!text.Contains('@', StringComparison.Ordinal))
        {
            return text;
        }

        var masked = new StringBuilder();
        var rest = text.AsSpan();
        while (rest.IndexOf(Scheme) is >= 0 and var scheme)
        {
            masked.Append(rest[..(scheme + Scheme.Length)]);
            rest = rest[(scheme + Scheme.Length)..];
            var url = rest.IndexOf(Scheme) is >= 0 and var next ? rest[..next] : rest;
            url = url.IndexOfAny(Spaces) is >= 0 and var space ? url[..space] : url;
            if (PasswordOf(url) is var (start, end))
            {
                masked.Append(url[..start]).Append(Masked);
                rest = rest[end..];
            }
        }

        return masked.Append(rest).ToString();
    }

    /// <summary>Also masks a value that the text quotes, if that is user:password@host without a scheme.</summary>
    public static string Mask(string text, string value)
    {
        if (value.Contains(Scheme, StringComparison.Ordinal) || PasswordOf(value) is not var (start, end))
        {
            return Mask(text);
        }

        return Mask(text.Replace(value, value[..start] + Masked + value[end..], StringComparison.Ordinal));
    }

    /// <summary>Masks whatever could be a password in a text that is one address, [scheme://]user:password@host.</summary>
    public static string MaskAddress(string address)
    {
        var (colon, at) = (address.IndexOf(':', AfterScheme(address)), address.LastIndexOf('@'));
        return colon >= 0 && colon < at ? $"{address[..colon]}:{Masked}{address[at..]}" : address;
    }

    /// <summary>Masks the user too, as Docker does in the URL of a proxy.</summary>
    public static string MaskProxy(string url)
    {
        var start = AfterScheme(url);
        var at = url.LastIndexOf('@', url.IndexOfAny(['/', '?', '#'], start) is >= 0 and var end ? end : url.Length - 1);
        return at < start ? url : $"{url[..start]}{Masked}:{Masked}{url[at..]}";
    }

    private static int AfterScheme(string address) =>
        address.IndexOf(Scheme, StringComparison.Ordinal) is >= 0 and var scheme ? scheme + Scheme.Length : 0;

    /// <param name="url">The text after the scheme. A password may have a slash or an at sign that its owner did not escape.</param>
    private static (int Start, int End)? PasswordOf(ReadOnlySpan<char> url)
    {
        var (colon, at) = (url.IndexOf(':'), (url.IndexOf("@sha256:") is >= 0 and var digest ? url[..digest] : url).LastIndexOf('@'));
        if (colon < 0 || at < colon || url[..colon].ContainsAny('/', '['))
        {
            return null;
        }

        // In host:port/path@x, the at sign belongs to the path.
        var password = url[(colon + 1)..at];
        var isPort = password.IndexOfAnyExceptInRange('0', '9') is > 0 and var after && password[after] == '/';
        return isPort ? null : (colon + 1, at);
    }
}
