using Swarm.Linux;

namespace Swarm.Engine.Runtime;

/// <summary>What this machine offers of AppArmor.</summary>
/// <param name="ProfileList">The kernel's list of loaded profiles; `null` if the daemon cannot use AppArmor.</param>
/// <param name="Parser">Path of apparmor_parser; `null` if it is not installed.</param>
public sealed record AppArmorHost(string? ProfileList, string? Parser)
{
    public bool HasDefaultProfile => ProfileList is not null && Parser is not null;

    public static AppArmorHost Detect()
    {
        const string profiles = "/sys/kernel/security/apparmor/profiles";

        // Only the machine's root may read and load profiles.
        var isUsable = Environment.IsPrivilegedProcess && !OwnUserNamespace.IsNested && File.Exists(profiles);
        return new(isUsable ? profiles : null, Array.Find(["/usr/sbin/apparmor_parser", "/sbin/apparmor_parser"], File.Exists));
    }
}
