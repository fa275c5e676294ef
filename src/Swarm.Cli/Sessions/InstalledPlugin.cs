using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Text.Json;
using Swarm.Engine.Configuration;
using Swarm.Linux;

namespace Swarm.Cli.Sessions;

/// <summary>A CLI plugin of docker's client, as it describes itself.</summary>
/// <param name="Metadata">The object that the plugin printed; an empty one if it printed none.</param>
internal sealed record InstalledPlugin(string Name, string Path, JsonElement Metadata)
{
    private const string Prefix = "docker-",
        SchemaVersion = "0.1.0";

    private static readonly TimeSpan MetadataTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Why the plugin cannot be used, in the words of docker's client; `null` if it can.</summary>
    public string? Error { get; init; }

    public string Summary => Field("ShortDescription");
    public string Vendor => Field("Vendor");
    public string Version => Field("Version");

    /// <summary>Asks all plugins for their metadata at once. Those that are broken have an <see cref="Error"/>.</summary>
    public static IReadOnlyList<InstalledPlugin> FindAll(Session session)
    {
        var paths = PluginCommand
            .Folders(session)
            .Where(Directory.Exists)
            .SelectMany(folder => Directory.EnumerateFiles(folder, Prefix + "*", new EnumerationOptions { IgnoreInaccessible = true }))
            .DistinctBy(System.IO.Path.GetFileName);
        var plugins = Task.WhenAll(paths.Select(path => Task.Run(() => Ask(path)))).GetAwaiter().GetResult();
        return [.. plugins.OrderBy(plugin => plugin.Name, StringComparer.Ordinal)];
    }

    /// <summary>Returns the plugin of the first folder that has one, which may be broken, or `null`.</summary>
    public static InstalledPlugin? Find(Session session, string name)
    {
        if (!IsName(name))
        {
            return null;
        }

        var path = PluginCommand
            .Folders(session)
            .Select(folder => System.IO.Path.Combine(folder, Prefix + name))
            .FirstOrDefault(File.Exists);
        return path is null ? null : Ask(path);
    }

    private static bool IsName(string name) =>
        name is [>= 'a' and <= 'z', ..] && name.All(letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter));

    private static InstalledPlugin Ask(string path)
    {
        var plugin = new InstalledPlugin(System.IO.Path.GetFileName(path)[Prefix.Length..], path, JsonElement.Parse("{}"));
        if (!IsName(plugin.Name))
        {
            return plugin with { Error = $"plugin candidate \"{plugin.Name}\" did not match \"^[a-z][a-z0-9]*$\"" };
        }

        try
        {
            var metadata = JsonFile.Parse(Run(path), path);
            return metadata.ValueKind == JsonValueKind.Object
                ? (plugin with { Metadata = metadata }).Checked()
                : plugin with
                {
                    Error = "invalid metadata: not a JSON object",
                };
        }
        catch (TextFileException e)
        {
            return plugin with { Error = "invalid metadata: " + e.Detail };
        }
        catch (Win32Exception e)
        {
            var reason = Marshal.GetPInvokeErrorMessage(e.NativeErrorCode).ToLowerInvariant();
            return plugin with { Error = $"failed to fetch metadata: fork/exec {path}: {reason}" };
        }
        catch (IOException e)
        {
            return plugin with { Error = "failed to fetch metadata: " + e.Message };
        }
    }

    /// <summary>Returns what the plugin prints as its metadata.</summary>
    /// <exception cref="IOException">The plugin failed, or did not end.</exception>
    private static string Run(string path)
    {
        using var timeout = new CancellationTokenSource(MetadataTimeout);
        try
        {
            var result = new ProgramCall(path, "docker-cli-plugin-metadata") { Errors = ErrorOutput.Discarded }.Run(timeout.Token);
            return result.ExitCode == 0 ? result.Output : throw new IOException($"exit status {result.ExitCode}");
        }
        catch (OperationCanceledException)
        {
            throw new IOException($"no answer within {MetadataTimeout.TotalSeconds} seconds");
        }
    }

    private InstalledPlugin Checked()
    {
        if (Field("SchemaVersion") is var version and not SchemaVersion)
        {
            return this with { Error = $"plugin SchemaVersion \"{version}\" is not valid, must be {SchemaVersion}" };
        }

        return Vendor.Length > 0 ? this : this with { Error = "plugin metadata does not define a vendor" };
    }

    private string Field(string name) =>
        Metadata.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString()! : "";
}
