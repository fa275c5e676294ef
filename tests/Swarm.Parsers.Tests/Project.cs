using Swarm.Compose;
using Swarm.Compose.Conversion;
using Swarm.Compose.Loading;
using Swarm.Compose.Tree;

namespace Swarm.Parsers.Tests;

/// <summary>A temporary folder with compose files.</summary>
internal sealed class Project : IDisposable
{
    public string Folder { get; } = Directory.CreateTempSubdirectory("swarm-parsers-").FullName;

    public string Write(string name, string text)
    {
        var path = Path.Combine(Folder, name);
        File.WriteAllBytes(path, System.Text.Encoding.UTF8.GetBytes(text));
        return path;
    }

    /// <summary>Does what `stack config` and `stack deploy` do before they ask a daemon.</summary>
    public Stack Load(string compose)
    {
        var options = new ComposeOptions
        {
            Files = [Write("compose.yaml", compose)],
            StackName = "app",
            Variables = name => name == "SET" ? "value" : null,
            WorkingFolder = Folder,
        };
        var project = ComposeLoader.Load(options);
        YamlText.Write(project.Root, TextWriter.Null);
        return StackConversion.ConvertWithBuilds(project);
    }

    public void Dispose() => Directory.Delete(Folder, recursive: true);
}
