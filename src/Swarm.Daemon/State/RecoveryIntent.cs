using System.Globalization;
using System.Text;
using Swarm.Linux;

namespace Swarm.Daemon.State;

/// <summary>
/// Records that this node is becoming the only manager. Saved before the recovery starts and deleted once it is
/// committed, so that a crash in between does not leave a single-manager cluster that its former members can still
/// reach.
/// </summary>
/// <param name="AdvertiseAddress">New host:port of the survivor.</param>
/// <param name="Began">Orders the recovery. One that is completed weeks later must not win against another in between.</param>
/// <param name="Heard">The number of the latest recovery that other nodes had reported.</param>
internal sealed record RecoveryIntent(string AdvertiseAddress, DateTimeOffset Began, long Heard)
{
    private const string FileName = "recovering";

    internal static RecoveryIntent? Find(string directory)
    {
        var path = Path.Combine(directory, FileName);
        if (!File.Exists(path))
        {
            return null;
        }

        return File.ReadAllText(path).Split('\n') switch
        {
            [var address, var began, var heard] => new(address, DateTimeOffset.FromUnixTimeMilliseconds(Number(began)), Number(heard)),

            // Earlier versions wrote only the address.
            var lines => new(lines[0], File.GetLastWriteTimeUtc(path), Heard: 0),
        };

        static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
    }

    internal void Save(string directory)
    {
        var text = string.Create(CultureInfo.InvariantCulture, $"{AdvertiseAddress}\n{Began.ToUnixTimeMilliseconds()}\n{Heard}");
        DurableFile.Write(Path.Combine(directory, FileName), Encoding.UTF8.GetBytes(text));
    }

    internal static void Delete(string directory)
    {
        File.Delete(Path.Combine(directory, FileName));
        DurableFile.SyncDirectory(directory);
    }
}
