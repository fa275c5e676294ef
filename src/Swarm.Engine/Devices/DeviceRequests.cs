using Swarm.Engine.Containers.Wire;
using Swarm.Images;

namespace Swarm.Engine.Devices;

/// <summary>Validates device requests (`--gpus`, `--device`). Only the CDI driver is supported.</summary>
internal static class DeviceRequests
{
    private const string Cdi = "cdi";

    /// <exception cref="EngineException">400, with Docker's error message. 501: unsupported driver.</exception>
    public static void Check(HostConfig host)
    {
        foreach (var request in host.DeviceRequests ?? [])
        {
            if (request.Driver != Cdi)
            {
                throw EngineException.NotImplemented(
                    "device requests are only supported for the driver cdi: use a CDI device, such as --device "
                        + "nvidia.com/gpu=all, instead of --gpus"
                );
            }

            if (request.Count != 0)
            {
                throw EngineException.BadRequest("unexpected count in CDI device request");
            }

            if (request.Options is { Count: > 0 })
            {
                throw EngineException.BadRequest("unexpected options in CDI device request");
            }
        }
    }

    /// <summary>Returns the fully qualified CDI names.</summary>
    public static IReadOnlyList<string> Names(HostConfig host) =>
        [.. (host.DeviceRequests ?? []).SelectMany(request => request.DeviceIDs ?? []).Distinct()];
}
