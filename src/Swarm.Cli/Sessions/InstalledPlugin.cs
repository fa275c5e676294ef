using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;

namespace Swarm.Cli.Sessions;

/// <summary>A CLI plugin of docker's client, as it describes itself.</summary>
/// <param name="Metadata">What the plugin printed.</param>
internal sealed record InstalledPlugin(string Name, string Path, JsonElement Metadata)
{
    private const string Prefix = "docker-";

    public string Summary => Metadata.GetProperty("ShortDescription").ToString();
    public string Vendor => Metadata.GetProperty("Vendor").ToString();
    public string Version => Metadata.GetProperty("Version").ToString();

    /// <summary>Asks all plugins for their metadata. Other programs are omitted.</summary>
    public static IReadOnlyList<InstalledPlugin> FindAll(Session session) =>
        [
            .. PluginCommand
                .Folders(session)
                .Where(Directory.Exists)
                .SelectMany(folder => Directory.EnumerateFiles(folder, Prefix + "*"))
                .DistinctBy(System.IO.Path.GetFileName)
                .Select(Ask)
                .OfType<InstalledPlugin>()
                .OrderBy(plugin => plugin.Name, StringComparer.Ordinal),
        ];

    private static InstalledPlugin? Ask(string path)
    {
        try
        {
            var start = new ProcessStartInfo(path, ["docker-cli-plugin-metadata"])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            };
            using var process = Process.Start(start)!;
            process.ErrorDataReceived += (_, _) => { };
            process.BeginErrorReadLine();
            var metadata = JsonElement.Parse(process.StandardOutput.ReadToEnd());
            return metadata.TryGetProperty("Vendor", out _)
                ? new InstalledPlugin(System.IO.Path.GetFileName(path)[Prefix.Length..], path, metadata)
                : null;
        }
        catch (Exception e) when (e is Win32Exception or JsonException)
        {
            return null;
        }
    }
}
