namespace Swarm.Images.Migrations;

/// <summary>Repairs the root directory of a layer or a container that an earlier version created under a strict umask.</summary>
internal static class MaskedRoot
{
    private const UnixFileMode Usual = (UnixFileMode)0b111_101_101,
        Owner = (UnixFileMode)0b111_000_000;

    /// <summary>Changes only a mode that a umask makes of 755. Others, such as 555, come from the image. Idempotent.</summary>
    public static void Repair(string root)
    {
        if (!Directory.Exists(root))
        {
            return;
        }

        var mode = File.GetUnixFileMode(root);
        if (mode != Usual && mode.HasFlag(Owner) && Usual.HasFlag(mode))
        {
            File.SetUnixFileMode(root, Usual);
        }
    }
}
