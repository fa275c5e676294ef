using System.Diagnostics;
using System.Text.RegularExpressions;
using Swarm.Api.Client;
using Swarm.Images.Images;
using Swarm.Linux;

namespace Swarm.Lab.Images;

/// <summary>Puts images on all running nodes of a lab, so that no task has to wait for one, whichever nodes fail.</summary>
public sealed partial class LabImages(Lab lab, LabProgress say)
{
    /// <summary>Number of lines from the end of a failed build that its error shows.</summary>
    private const int ShownLines = 30;

    /// <summary>The only nodes that get the images, or <c>null</c> for all that run.</summary>
    public IReadOnlyList<string>? Only { get; init; }

    /// <summary>The engines from which a build gets the images that it cannot pull, or <c>null</c>.</summary>
    public MachineEngines? Bases { get; init; }

    /// <summary>Returns the error for an image that an offline lab cannot get.</summary>
    public static LabException Missing(string image) =>
        new($"no engine of this machine has image {image}, and the lab is offline: use an archive of 'docker save', or omit --offline");

    /// <summary>Returns whether the first running node has an image.</summary>
    public async Task<bool> HasAsync(string image, CancellationToken cancellation)
    {
        using var client = lab.Connect(Nodes()[0]);
        return await MachineEngines.HasAsync(client, image, cancellation);
    }

    /// <param name="archive">A file that `docker save` wrote.</param>
    /// <exception cref="LabException">No node is running, or their disks are too small.</exception>
    public Task LoadAsync(string archive, CancellationToken cancellation) => LoadAsync(archive, Nodes(), cancellation);

    /// <summary>Copies an image from the engine that has it, or else pulls it.</summary>
    /// <exception cref="LabException">The lab is offline and no engine has the image, or the disks of the nodes are too small.</exception>
    public async Task FetchAsync(string image, MachineEngines engines, CancellationToken cancellation)
    {
        var nodes = Nodes();
        using var engine = await engines.FindAsync(image, say, cancellation);
        if (engine is not null)
        {
            await CopyAsync(engine, image, nodes, cancellation);
            return;
        }

        if (!lab.Record.Online)
        {
            throw Missing(image);
        }

        // Without a tag, an engine would pull all tags.
        var reference = ImageReference.Parse(image).WithDefaultTag().Familiar;
        say($"pulling {image}");
        await OnEachAsync(nodes, (node, token) => node.PullImageAsync(reference, token), cancellation);
    }

    /// <summary>Builds an image on one node with `swarm build`, and copies it to the others.</summary>
    /// <param name="arguments">Further options of the command, and the context.</param>
    /// <param name="variables">Environment variables of the command.</param>
    /// <param name="input">Its standard input.</param>
    /// <exception cref="LabException">The build fails. The message has the end of its output.</exception>
    public async Task BuildAsync(
        string image,
        IReadOnlyList<string> arguments,
        IReadOnlyDictionary<string, string> variables,
        string input,
        CancellationToken cancellation
    )
    {
        var nodes = Nodes();
        say($"building {image}");
        string[] command = ["--host", lab.Paths(nodes[0]).DockerHost, "build", "--progress=plain", $"--tag={image}", .. arguments];
        var start = new ProcessStartInfo(lab.Record.Binary, command);
        foreach (var (name, value) in variables)
        {
            start.Environment[name] = value;
        }

        // Only the builder knows which images a Dockerfile needs with these arguments, so each attempt may name another.
        var copied = new HashSet<string>();
        while (await new ProgramCall(start) { Input = input }.RunAsync(cancellation) is { ExitCode: not 0 } result)
        {
            var missing = UnresolvedImage().Match(result.Error) is { Success: true } match ? match.Groups[1].Value : null;
            if (missing is null || !copied.Add(missing) || !await TryCopyBaseAsync(missing, nodes[0], cancellation))
            {
                var lines = result.Error.ReplaceLineEndings("\n").TrimEnd('\n').Split('\n').TakeLast(ShownLines);
                var output = string.Join('\n', lines.Select(line => "  " + line));
                throw new LabException($"cannot build {image}{DiskAdvice(output)}{OfflineAdvice(missing)}:\n{output}");
            }
        }

        using var builder = lab.Connect(nodes[0]);
        await CopyAsync(builder, image, [.. nodes.Skip(1)], cancellation);
    }

    private async Task<bool> TryCopyBaseAsync(string image, string builder, CancellationToken cancellation)
    {
        using var engine = await (Bases?.FindAsync(image, say, cancellation) ?? Task.FromResult<EngineClient?>(null));
        if (engine is null)
        {
            return false;
        }

        say($"copying {image}");
        await CopyAsync(engine, image, [builder], cancellation);
        return true;
    }

    private async Task CopyAsync(EngineClient engine, string image, IReadOnlyList<string> nodes, CancellationToken cancellation)
    {
        var folder = Directory.CreateTempSubdirectory("swarm-lab-load-");
        try
        {
            var archive = Path.Combine(folder.FullName, "image.tar");
            await using (var file = File.Create(archive))
            {
                using var response = await engine.RequestAsync(
                    HttpMethod.Get,
                    "/images/get?names=" + Uri.EscapeDataString(image),
                    cancellation
                );
                await response.Content.CopyToAsync(file, cancellation);
            }

            await LoadAsync(archive, nodes, cancellation);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private Task LoadAsync(string archive, IReadOnlyList<string> nodes, CancellationToken cancellation) =>
        OnEachAsync(
            nodes,
            async (node, token) =>
            {
                await using var file = File.OpenRead(archive);
                await node.LoadImagesAsync(file, token);
            },
            cancellation
        );

    private Task OnEachAsync(
        IReadOnlyList<string> nodes,
        Func<EngineClient, CancellationToken, Task> work,
        CancellationToken cancellation
    ) => Parallel.ForEachAsync(nodes, cancellation, async (node, token) =>
        {
            using var client = lab.Connect(node);
            try
            {
                await work(client, token);
            }
            catch (EngineClientException e) when (DiskAdvice(e.Message) is { Length: > 0 } advice)
            {
                throw new LabException($"the images do not fit on {node}{advice}: {e.Message}", e);
            }
        });

    private string DiskAdvice(string error) =>
        lab.Record.DiskBytes is { } bytes && error.Contains("no space left on device", StringComparison.OrdinalIgnoreCase)
            ? $" (its disk has {bytes >> 20} MiB: choose a larger 'disk', of at least four times the size of the images)"
            : "";

    /// <summary>For a missing image a node advises `lab load`, but this lab ends with the failed build.</summary>
    private string OfflineAdvice(string? missing) =>
        missing is null || lab.Record.Online
            ? ""
            : $" (the lab is offline, so an engine of this machine or an archive in 'images' must have its base image {missing})";

    private IReadOnlyList<string> Nodes()
    {
        var nodes = Only ?? lab.Running();
        if (nodes.Count == 0)
        {
            throw new LabException($"lab {lab.Name} has no running nodes: start it with 'swarm lab start {lab.Name}'");
        }

        return nodes;
    }

    [GeneratedRegex(@"failed to resolve source metadata for (\S+): ")]
    private static partial Regex UnresolvedImage();
}
