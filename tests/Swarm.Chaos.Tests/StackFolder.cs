using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Searching;
using Swarm.Compose.Conversion;

namespace Swarm.Chaos.Tests;

/// <summary>A temporary folder with a compose file, beside which scenarios are read.</summary>
internal sealed class StackFolder : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-chaos-");

    public StackFolder(string compose) => Write("compose.yaml", compose);

    public Stack Stack => StackConversion.ConvertWithBuilds(StackReader.Merge([PathOf("compose.yaml")]));

    public static StackFolder OfExample(string name) =>
        new(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "examples", name, "compose.yaml")));

    public string PathOf(string name) => Path.Combine(_folder.FullName, name);

    public void Write(string name, string text) => File.WriteAllText(PathOf(name), text);

    public Scenario Read(string text) => ScenarioReader.Read(PathOf("chaos.yaml"), new StringReader(text));

    /// <summary>Reads a scenario with one workload.</summary>
    public Scenario With(string workload = "kind: set, store: postgres, in: db", string fault = "kind: kill, target: task") =>
        Read($"name: x\nstack: compose.yaml\nworkloads: [{{ {workload} }}]\nfaults: [{{ {fault} }}]\n");

    public string Suggest(Dictionary<string, ImageFacts>? images = null, bool canCutPower = true) =>
        Suggestion.Write(StackReader.Merge([PathOf("compose.yaml")]), ["compose.yaml"], "x", images ?? [], canCutPower);

    public void Dispose() => _folder.Delete(recursive: true);
}
