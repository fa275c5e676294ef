using System.Text.RegularExpressions;

namespace Swarm.Engine.Volumes;

/// <summary>Hides the credentials in the device or the options of a mount, for messages.</summary>
internal static partial class MountSecrets
{
    internal static string Mask(string text) => Secret().Replace(text, "********");

    /// <summary>
    /// The forms of mount.cifs(8), where a password doubles its commas and may follow the user after `%`, the key of mount.ceph(8), and
    /// the password of a URL.
    /// </summary>
    [GeneratedRegex(
        @"(?<=(^|,)((pass(word|wd)?2?|secret|key)=|user(name)?=[^,%]{0,256}%))(,,|[^,])+|(?<=//[^/:@]{0,256}:).+(?=@)",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.Singleline | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Secret();
}
