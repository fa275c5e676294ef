using System.Diagnostics;
using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd;

/// <summary>Runs receivers.py in a lab's network.</summary>
internal sealed class Receivers(Process process) : IAsyncDisposable
{
    internal static string AddressIn(ScriptedLab lab) => $"10.77.{lab.Lab.Record.Index}.1";

    internal static Receivers Start(ScriptedLab lab)
    {
        var script = Path.Combine(AppContext.BaseDirectory, "Outside", "receivers.py");
        var start = new ProcessStartInfo("nsenter", [$"--net={lab.Lab.OutsideNamespace}", "python3", script, AddressIn(lab)])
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
