using Swarm.Linux;

namespace Swarm.Lab.Processes;

/// <summary>Chooses the folder of a user's sockets. su, cron and containers set no XDG_RUNTIME_DIR, or keep another user's.</summary>
internal static class RuntimeFolder
{
    /// <summary>The boot is part of the name, because the state of engines must not survive a restart of the machine.</summary>
    private static string Temporary => $"/tmp/swarm-{FileOwner.OfProcess.Uid}-{File.ReadAllText("/proc/sys/kernel/random/boot_id")[..8]}";

    /// <param name="named">The value of XDG_RUNTIME_DIR.</param>
    public static string Choose(string? named)
    {
        string?[] folders = [named, $"/run/user/{FileOwner.OfProcess.Uid}"];
        return folders.OfType<string>().FirstOrDefault(CanCreate) is { } usable ? Path.Combine(usable, "swarm") : Temporary;
    }

    /// <exception cref="LabException">Another user has taken the name in /tmp.</exception>
    public static void Claim(string folder)
    {
        if (folder != Temporary)
        {
            return;
        }

        try
        {
            Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);

            // Only the owner may do this, and it follows no link.
            FileOwner.Set(folder, FileOwner.OfProcess);
        }
        catch (IOException e)
        {
            throw new LabException($"cannot keep sockets in {folder} ({e.Message}): set XDG_RUNTIME_DIR to a directory of your own", e);
        }
    }

    private static bool CanCreate(string folder) =>
        Path.Exists(folder) ? FileDescriptors.IsWritable(folder) : CanCreate(Path.GetDirectoryName(folder)!);
}
