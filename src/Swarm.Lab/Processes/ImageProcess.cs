namespace Swarm.Lab.Processes;

/// <summary>
/// Starts, finds and ends the process that pulls images for a lab's nodes (`swarm lab serve-images`). It runs in the network and with
/// the environment of the command that starts it (docs/decisions/0095-labs-and-the-outside.md).
/// </summary>
internal sealed class ImageProcess(LabHost host, string lab)
{
    private string[] Arguments => ["lab", "serve-images", host.ImageSocket(lab), host.ImageCache];

    public bool IsRunning => ProcFs.WithArguments(Arguments).Any();

    /// <summary>Does nothing if the process is running.</summary>
    /// <exception cref="LabException">The process does not start.</exception>
    public void Start(string binary)
    {
        if (IsRunning)
        {
            return;
        }

        Directory.CreateDirectory(host.LabRun(lab));
        var variables = Environment.GetEnvironmentVariables();
        DetachedProcess.StartReady(
            [binary, .. Arguments],
            Path.Combine(host.LabData(lab), "images.log"),
            [.. variables.Keys.Cast<string>().Select(name => $"{name}={variables[name]}")]
        );
    }

    public void End()
    {
        using var found = HeldProcesses.Of(ProcFs.WithArguments(Arguments));
        found.Kill();
    }
}
