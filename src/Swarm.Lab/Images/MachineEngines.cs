using System.Net;
using Swarm.Api.Client;

namespace Swarm.Lab.Images;

/// <summary>Finds the engine that has an image. No engine has to run.</summary>
/// <param name="selected">Connects to the engine that the user selected, such as that of DOCKER_HOST.</param>
public sealed class MachineEngines(LabHost host, Func<EngineClient> selected)
{
    /// <summary>The engines that `swarm lab use` hides: Swarm's and Docker's.</summary>
    private static readonly string[] Hidden = [EngineEndpoint.Default, "unix:///var/run/docker.sock"];

    /// <summary>Returns a client of the first engine that has the image, or null. The caller disposes it.</summary>
    /// <param name="say">Is told about an engine that exists but does not answer.</param>
    public async Task<EngineClient?> FindAsync(string image, LabProgress say, CancellationToken cancellation)
    {
        foreach (var engine in Candidates())
        {
            var isFound = false;
            try
            {
                isFound = await HasAsync(engine, image, cancellation);
            }
            catch (EngineUnreachableException e)
            {
                if (engine.Endpoint.SocketPath is not { } socket || File.Exists(socket))
                {
                    say($"cannot look for {image} in an engine: {e.Message}");
                }
            }
            finally
            {
                if (!isFound)
                {
                    engine.Dispose();
                }
            }

            if (isFound)
            {
                return engine;
            }
        }

        return null;
    }

    internal static async Task<bool> HasAsync(EngineClient engine, string image, CancellationToken cancellation)
    {
        try
        {
            await engine.BytesAsync(HttpMethod.Get, $"/images/{Uri.EscapeDataString(image)}/json", cancellation);
            return true;
        }
        catch (EngineClientException e) when (e.Status == HttpStatusCode.NotFound)
        {
            return false;
        }
    }

    private IEnumerable<EngineClient> Candidates()
    {
        var first = selected();
        var isLab = first.Endpoint.SocketPath?.StartsWith(host.RunRoot + "/", StringComparison.Ordinal) == true;
        return (isLab ? Hidden : []).Select(address => new EngineClient(EngineEndpoint.Parse(address))).Prepend(first);
    }
}
