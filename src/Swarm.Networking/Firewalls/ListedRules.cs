using System.Text.RegularExpressions;

namespace Swarm.Networking.Firewalls;

/// <summary>Reads what `nft list` prints.</summary>
public static partial class ListedRules
{
    /// <summary>Without libxtables, nft prints the target of iptables.</summary>
    public const string RefusalPattern = @"(counter (packets \d+ bytes \d+ )?)?(drop|reject|(# )?xt[ _](target ""?)?REJECT)\b";

    /// <summary>Matches a rule without a condition that drops or rejects.</summary>
    [GeneratedRegex(@"^\s*" + RefusalPattern, RegexOptions.Multiline)]
    public static partial Regex RefusalOfAll();
}
