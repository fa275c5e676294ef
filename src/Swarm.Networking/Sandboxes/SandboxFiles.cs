using System.Text.Json;
using Swarm.Linux;

namespace Swarm.Networking.Sandboxes;

/// <summary>
/// Keeps a file for each sandbox, so that a restarted daemon knows the addresses and ports of running containers. Files
/// are renamed into place but not synced: after a power loss the namespaces are gone, too.
/// </summary>
internal sealed class SandboxFiles
{
    private const string Suffix = ".json";

    public SandboxFiles(string folder)
    {
        Folder = folder;
        Directory.CreateDirectory(folder);
    }

    public string Folder { get; }

    public void Save(ContainerSandbox sandbox)
    {
        var path = PathOf(sandbox.ContainerId);
        File.WriteAllBytes(path + ".tmp", JsonSerializer.SerializeToUtf8Bytes(sandbox, SandboxJson.Default.ContainerSandbox));
        File.Move(path + ".tmp", path, overwrite: true);
    }

    public void Delete(string containerId) => File.Delete(PathOf(containerId));

    /// <summary>
    /// Loads all sandboxes. For a file that another version wrote and this one cannot read, the sandbox is `null`.
    /// </summary>
    public IEnumerable<(string ContainerId, ContainerSandbox? Sandbox)> Load()
    {
        foreach (var temporary in Directory.GetFiles(Folder, "*.tmp").Where(OwnNames.IsSandbox))
        {
            File.Delete(temporary);
        }

        foreach (var path in Directory.GetFiles(Folder, "*" + Suffix))
        {
            ContainerSandbox? sandbox;
            try
            {
                sandbox = JsonSerializer.Deserialize(File.ReadAllBytes(path), SandboxJson.Default.ContainerSandbox);
            }
            catch (JsonException)
            {
                sandbox = null;
            }

            var id = Path.GetFileNameWithoutExtension(path);
            if (sandbox?.ContainerId == id || OwnNames.IsSandbox(path))
            {
                var isWhole = sandbox is { Endpoints.IsDefault: false, Requested.IsDefault: false, Ports.IsDefault: false };
                yield return (id, isWhole ? sandbox : null);
            }
        }
    }

    private string PathOf(string containerId) => Path.Combine(Folder, containerId + Suffix);
}
