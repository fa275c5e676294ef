using Swarm.Images.Layers;
using Swarm.Lab.Processes;
using Swarm.Lab.State;
using Swarm.Linux;

namespace Swarm.Lab.Images;

/// <summary>Looks after the folder of the layers that labs share.</summary>
internal static class LayerCache
{
    private const long MaxBytes = 10L << 30;

    /// <summary>Returns false if this machine cannot have the folder. The caller holds the lock of all labs.</summary>
    public static bool TryPrepare(LabHost host, IEnumerable<LabRecord> labs)
    {
        // A user could not delete the files of subordinate ids, and overlayfs cannot store the whiteouts of a layer.
        if (UserSession.Current is not null || ContainerHost.IsOnOverlay(RealDirectory.Create(host.DataRoot)))
        {
            return false;
        }

        if (!labs.Any(lab => lab.SharesLayers))
        {
            new SharedLayers(host.Layers, host.Time).Trim(MaxBytes);
        }

        return true;
    }
}
