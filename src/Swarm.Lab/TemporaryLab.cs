using Swarm.Api.Client;

namespace Swarm.Lab;

/// <summary>A lab for a test. It has a name of its own, and is taken down when it is disposed.</summary>
public sealed class TemporaryLab : IAsyncDisposable
{
    private const int NameLength = 13;

    private TemporaryLab(Lab lab) => (Lab, Client) = (lab, lab.Connect(lab.Record.Nodes[0].Name));

    /// <summary>The nodes and their faults.</summary>
    public Lab Lab { get; }

    /// <summary>A client of the first manager. It is disposed with the lab.</summary>
    public EngineClient Client { get; }

    /// <summary>Starts one manager that pulls no images. It runs the program in SWARM_BINARY, or else `swarm` of the PATH.</summary>
    /// <param name="change">Changes these options, such as <c>options => options with { Workers = 2 }</c>.</param>
    /// <exception cref="LabException">The program is missing, or the lab does not start. Nothing is left of it.</exception>
    public static async Task<TemporaryLab> StartAsync(Func<LabOptions, LabOptions>? change = null, CancellationToken cancellation = default)
    {
        var options = new LabOptions
        {
            Name = $"test-{Guid.NewGuid():N}"[..NameLength],
            Binary = FindBinary(),
            Managers = 1,
            Workers = 0,
            Offline = true,
        };
        options = change?.Invoke(options) ?? options;
        if (options.Binary.Length == 0)
        {
            throw new LabException("the program swarm is not in the PATH: install it, or name it in SWARM_BINARY");
        }

        return new TemporaryLab(await Lab.UpAsync(LabHost.Default(TimeProvider.System), options, static _ => { }, cancellation));
    }

    /// <summary>Takes the lab down, whatever faults it has. Idempotent.</summary>
    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        if (Lab.Names(Lab.Host).Contains(Lab.Name))
        {
            await Lab.DownAsync(Lab.Host, Lab.Name, CancellationToken.None);
        }
    }

    private static string FindBinary()
    {
        if (Environment.GetEnvironmentVariable("SWARM_BINARY") is { Length: > 0 } named)
        {
            return Path.GetFullPath(named);
        }

        var folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Where(Path.IsPathRooted);
        return folders.Select(folder => Path.Combine(folder, "swarm")).FirstOrDefault(File.Exists, "");
    }
}
