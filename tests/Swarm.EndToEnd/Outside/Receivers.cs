using System.Diagnostics;
using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd.Outside;

/// <summary>Runs receivers.py in a lab's network.</summary>
internal sealed class Receivers(Process process) : IAsyncDisposable
{
    internal static Receivers Start(ScriptedCluster lab)
    {
        var script = Path.Combine(AppContext.BaseDirectory, "Outside", "receivers.py");
        var start = new ProcessStartInfo("nsenter", [$"--net={lab.Outside.Namespace}", "python3", script, lab.Outside.Address])
        {
            WorkingDirectory = lab.Folder,
            RedirectStandardInput = true,
        };
        return new(Process.Start(start)!);
    }

    public async ValueTask DisposeAsync()
    {
        process.StandardInput.Close();
        await process.WaitForExitAsync();
        process.Dispose();
    }
}
