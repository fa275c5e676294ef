using Swarm.Api.Authorization;

namespace Swarm.Daemon.Host;

/// <summary>Authorization plugins of the API. All are connected before the API accepts requests.</summary>
internal sealed class AuthorizationPlugins : IDisposable
{
    private readonly List<AuthorizationPlugin> _opened = [];

    internal IReadOnlyList<AuthorizationPlugin> Opened => _opened;

    /// <exception cref="IOException">A plugin was not found or does not respond.</exception>
    internal static async Task<AuthorizationPlugins> OpenAsync(IReadOnlyList<string> names, CancellationToken cancellation)
    {
        var plugins = new AuthorizationPlugins();
        try
        {
            foreach (var name in names)
            {
                plugins._opened.Add(await AuthorizationPlugin.OpenAsync(name, cancellation));
            }

            return plugins;
        }
        catch
        {
            plugins.Dispose();
            throw;
        }
    }

    public void Dispose() => _opened.ForEach(plugin => plugin.Dispose());
}
