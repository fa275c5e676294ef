using Swarm.Model;

namespace Swarm.Manager.Allocation;

/// <summary>
/// The order in which free addresses go out: to heirs, then to other tasks with a <see cref="AddressClaims">claim</see>, and then to
/// all others. A loop decides on its keys in their order, also across batches, so the first two get a prefix that sorts before all ids.
/// </summary>
internal static class AddressTurn
{
    private const char Heir = '!';
    private const char Claim = '#';

    internal static string KeyOfHeir(SwarmTask task) => Heir + task.Id;

    internal static string KeyOf(SwarmTask task) => task.SlotHadNode ? Claim + task.Id : task.Id;

    internal static string IdOf(string key) => key.TrimStart(Heir).TrimStart(Claim);
}
