using Swarm.Manager.Control.Requests;
using Swarm.Store;

namespace Swarm.Ui.Pages;

/// <summary>Turns the refusals of the cluster into sentences for the user.</summary>
internal static class Refusals
{
    /// <summary>Makes a request. Returns why it was refused, or <c>null</c>.</summary>
    internal static async Task<string?> OfAsync(Func<Task> request)
    {
        try
        {
            await request();
            return null;
        }
        catch (Exception e) when (e is ControlException or NoLeaderException)
        {
            return (e as ControlException)?.Reason ?? e.Message;
        }
    }
}
