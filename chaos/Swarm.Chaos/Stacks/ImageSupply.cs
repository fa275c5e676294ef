using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Chaos.Access;
using Swarm.Compose.Conversion;
using Swarm.Lab;
using Swarm.Lab.Images;

namespace Swarm.Chaos.Stacks;

/// <summary>
/// Brings the images of a stack to the nodes of a lab before the run. Each comes from the first of these that has it: the archives,
/// its `build`, an engine of this machine, its registry.
/// </summary>
/// <param name="archives">Files written by `docker save`.</param>
/// <param name="engine">Connects to the engine that may have the images.</param>
public sealed class ImageSupply(Stack stack, IReadOnlyList<string> archives, Func<EngineClient> engine)
{
    /// <summary>The image that every node of a lab has.</summary>
    public const string Included = "busybox:latest";

    private readonly HashSet<string> _built = [];

    /// <summary>Receives progress messages.</summary>
    public Action<string> Say { get; init; } = static _ => { };

    /// <summary>The nodes on which tasks may run, of which each gets only the images that it may need. <c>null</c> for all.</summary>
    internal IReadOnlyList<PlacedNode>? Places { get; init; }

    /// <summary>Whether the stack needs any image that a lab does not have from the start.</summary>
    internal bool HasWork => Fetched.Any() || stack.Builds.Count > 0;

    private IEnumerable<string> Fetched =>
        stack
            .Services.Select(s => s.Spec.TaskTemplate!.ContainerSpec!.Image!)
            .Except([Included, "busybox", .. stack.Builds.Select(build => build.Image)]);

    /// <summary>Checks that the archives exist, so that a missing one is reported before a lab is made.</summary>
    /// <exception cref="RunException">An archive is missing.</exception>
    public Task CheckAsync(CancellationToken cancellation) =>
        archives.FirstOrDefault(file => !File.Exists(file)) is { } missing
            ? Task.FromException(new RunException($"image archive {missing} does not exist"))
            : Task.CompletedTask;

    /// <summary>Checks that a lab without registries can get every image.</summary>
    /// <exception cref="RunException">No engine has an image.</exception>
    internal async Task CheckOfflineAsync(LabHost host, CancellationToken cancellation)
    {
        // What the archives contain is known when they are loaded.
        foreach (var image in archives.Count > 0 ? [] : Fetched)
        {
            using var found = await new MachineEngines(host, engine).FindAsync(image, Say.Invoke, cancellation)
                ?? throw new RunException(LabImages.Missing(image).Message);
        }
    }

    /// <param name="nodes">Nodes that must get the images. All running nodes do.</param>
    /// <exception cref="RunException">An image cannot be loaded, built or pulled.</exception>
    public async Task LoadAsync(ClusterAccess cluster, IReadOnlyList<string> nodes, CancellationToken cancellation)
    {
        if (nodes.Except(cluster.Lab.Running()).FirstOrDefault() is { } off)
        {
            throw new RunException($"cannot load the images of the stack: {off} is not running");
        }

        try
        {
            foreach (var archive in archives)
            {
                await For(stack.Services).LoadAsync(archive, cancellation);
            }

            foreach (var image in Fetched)
            {
                var images = For(Using(image));
                if (!await images.HasAsync(image, cancellation))
                {
                    await images.FetchAsync(image, new MachineEngines(cluster.Lab.Host, engine), cancellation);
                }
            }

            foreach (var build in stack.Builds)
            {
                var images = For(Using(build.Image));
                if (!await images.HasAsync(build.Image, cancellation))
                {
                    await images.BuildAsync(build.Image, build.Arguments, build.Variables, build.Input, cancellation);
                    _built.Add(build.Image);
                }
            }
        }
        catch (Exception e) when (e is EngineClientException or EngineUnreachableException or LabException or Images.EngineException)
        {
            throw new RunException($"cannot load the images of the stack: {e.Message}", e);
        }

        LabImages For(IEnumerable<StackService> services) =>
            new(cluster.Lab, Say.Invoke) { Only = NodesFor(services), Bases = new MachineEngines(cluster.Lab.Host, engine) };
    }

    /// <summary>Returns the digests of the builds' sources. Call it before the run, whose tests may write files among them.</summary>
    internal Dictionary<string, string> Sources(Func<string, bool> isOfRun) =>
        stack.Builds.DistinctBy(build => build.Image).ToDictionary(build => build.Image, build => BuildSources.Digest(build, isOfRun));

    /// <summary>Returns the ID of each image that was loaded, and the digest of the sources of each that was built.</summary>
    internal async Task<Dictionary<string, string>> IdentifyAsync(
        ClusterAccess cluster,
        Dictionary<string, string> sources,
        CancellationToken cancellation
    )
    {
        var identities = new Dictionary<string, string>(sources);

        // A name with a digest is an identity already, and the nodes may not have such an image yet.
        foreach (var image in Fetched.Union(sources.Keys).Except(_built).Where(name => !name.Contains('@', StringComparison.Ordinal)))
        {
            var path = $"/images/{Uri.EscapeDataString(image)}/json";
            using var json = JsonDocument.Parse(await cluster.Client(cluster.Managers[0]).BytesAsync(HttpMethod.Get, path, cancellation));
            identities[image] = json.RootElement.GetProperty("Id").GetString()!;
        }

        return identities;
    }

    /// <summary>The first node gets all images, because builds and a scenario's commands use its engine.</summary>
    internal List<string>? NodesFor(IEnumerable<StackService> services) =>
        Places
            ?.Where((node, i) => i == 0 || services.Any(service => SeededPlacement.Suits(node, service)))
            .Select(node => node.Name)
            .ToList();

    private IEnumerable<StackService> Using(string image) => stack.Services.Where(s => s.Spec.TaskTemplate!.ContainerSpec!.Image == image);
}
