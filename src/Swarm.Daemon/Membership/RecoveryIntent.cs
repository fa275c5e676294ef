using System.Text;
using Swarm.Linux;

namespace Swarm.Daemon;

/// <summary>
/// Records that this node is becoming the only manager. Saved before the recovery starts and deleted once it is
/// committed, so that a crash in between does not leave a single-manager cluster that its former members can still
/// reach.
/// </summary>
/// <param name="AdvertiseAddress">New host:port of the survivor.</param>
internal sealed record RecoveryIntent(string AdvertiseAddress)
{
    private const string FileName = "recovering";

    internal static RecoveryIntent? Find(string directory)
    {
        var path = Path.Combine(directory, FileName);
        return File.Exists(path) ? new RecoveryIntent(Encoding.UTF8.GetString(File.ReadAllBytes(path))) : null;
    }

    internal void Save(string directory) => DurableFile.Write(Path.Combine(directory, FileName), Encoding.UTF8.GetBytes(AdvertiseAddress));

    internal static void Delete(string directory)
    {
        File.Delete(Path.Combine(directory, FileName));
        DurableFile.SyncDirectory(directory);
    }
}
