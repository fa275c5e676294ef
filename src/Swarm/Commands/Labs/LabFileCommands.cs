using System.CommandLine;
using System.Text;
using Swarm.Api.Client;
using Swarm.Compose;
using Swarm.Compose.Conversion;
using Swarm.Compose.Deployment;
using Swarm.Compose.Loading;
using Swarm.Compose.Tree;
using Swarm.Lab;
using Swarm.Lab.Demo;
using Swarm.Lab.Images;
using Swarm.Lab.State;
using Swarm.Linux;

namespace Swarm.Commands.Labs;

/// <summary>`swarm lab save`, and what `swarm lab up --file` adds to a new lab: images, labels, links and stacks.</summary>
internal static class LabFileCommands
{
    /// <summary>Time within which a manager of a running cluster answers.</summary>
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(30);

    public static Command Save(LabContext context)
    {
        var name = new Argument<string?>("NAME") { Arity = ArgumentArity.ZeroOrOne };
        var output = new Option<string?>("--output", "-o")
        {
            HelpName = "file",
            Description = "File to write (default: the standard output)",
        };
        return context.Local(
            new Command("save", "Describe a lab in a file for 'swarm lab up --file'") { name, output },
            async (parsed, cancellation) =>
            {
                var lab = Swarm.Lab.Lab.Open(context.Host, context.Choose(parsed, parsed.GetValue(name)));
                var labels = await OnManagersAsync(lab, context.Cli.Time, "reading the labels of the nodes", LabelsAsync, cancellation);
                var text = YamlText.Of(LabFile.Of(lab.Record, labels).ToYaml());
                if (parsed.GetValue(output) is { } path)
                {
                    const UnixFileMode readable =
                        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
                    DurableFile.Write(OutputFile.Resolve(path), Encoding.UTF8.GetBytes(text), readable);
                }
                else
                {
                    await context.Cli.Out.WriteAsync(text);
                }

                return 0;
            }
        );
    }

    /// <exception cref="ComposeException">The file is invalid.</exception>
    public static LabFile Read(string path)
    {
        using var text = new StringReader(TextFile.Read(path));
        return LabFile.Read(path, text);
    }

    /// <summary>Creates a lab and everything that its file describes. If a part fails, removes the lab again.</summary>
    public static async Task<Swarm.Lab.Lab> UpAsync(
        LabContext context,
        ParseResult parsed,
        LabFile file,
        LabOptions options,
        CancellationToken cancellation
    )
    {
        // Find mistakes before anything is created.
        var stacks = file.Stacks.Select(Load).ToList();
        await LabImageCommands.CheckAsync(context, parsed, file.Images, options.Offline, cancellation);
        var lab = await Swarm.Lab.Lab.UpAsync(context.Host, options, context.Progress, cancellation);
        try
        {
            foreach (var image in file.Images)
            {
                await LabImageCommands.LoadAsync(context, parsed, lab, image, cancellation);
                context.Progress($"{image} is loaded");
            }

            if (file.Labels.Count > 0)
            {
                await OnManagersAsync(lab, context.Cli.Time, "labelling the nodes", (c, t) => LabelAsync(c, file.Labels, t), cancellation);
            }

            foreach (var stack in stacks)
            {
                await DeployAsync(context, lab, stack, cancellation);
            }

            await lab.RecordContentAsync([], file.Stacks, cancellation);
            foreach (var links in file.Links)
            {
                await lab.LinkAsync(links.Edges, links.Quality, cancellation);
            }

            return lab;
        }
        catch (Exception) when (!options.KeepOnFailure)
        {
            context.Progress("the lab was not completed: taking it down");
            await Swarm.Lab.Lab.DownAsync(context.Host, lab.Name, CancellationToken.None);
            throw;
        }
    }

    private static Stack Load(LabStack stack) =>
        StackConversion.ConvertWithBuilds(
            ComposeLoader.Load(
                new ComposeOptions
                {
                    Files = [stack.File],
                    StackName = stack.Name,
                    Variables = Environment.GetEnvironmentVariable,
                    WorkingFolder = Path.GetDirectoryName(stack.File)!,
                }
            )
        );

    private static async Task DeployAsync(LabContext context, Swarm.Lab.Lab lab, Stack stack, CancellationToken cancellation)
    {
        foreach (var warning in stack.Warnings)
        {
            context.Progress(warning);
        }

        var images = new LabImages(lab, context.Progress);
        foreach (var build in stack.Builds)
        {
            if (!await images.HasAsync(build.Image, cancellation))
            {
                await images.BuildAsync(build.Image, build.Arguments, build.Variables, build.Input, cancellation);
            }
        }

        // A registry must not replace an image that was loaded or built. Nodes pull the others.
        var options = new DeployOptions(Prune: false, ResolveImage.Never, static _ => null, WithRegistryAuth: false);
        using var client = lab.Connect(lab.Running()[0]);
        await new StackDeployment(client, stack, options, context.Progress, context.Progress).DeployAsync(cancellation);
    }

    /// <summary>Sends requests to the running managers until one succeeds.</summary>
    private static async Task<T> OnManagersAsync<T>(
        Swarm.Lab.Lab lab,
        TimeProvider time,
        string what,
        Func<EngineClient, CancellationToken, Task<T?>> ask,
        CancellationToken cancellation
    )
        where T : class
    {
        var managers = lab.Running().Where(name => lab.Record.Node(name).Role == LabRole.Manager).ToList();
        if (managers.Count == 0)
        {
            throw new LabException($"no manager of lab {lab.Name} is running: start the lab with 'swarm lab start {lab.Name}'");
        }

        using var cluster = new Survivors(lab, managers, time);
        return await cluster.UntilAsync(what, AnswerLimit, ask, cancellation);
    }

    private static async Task<Dictionary<string, IReadOnlyDictionary<string, string>>?> LabelsAsync(
        EngineClient client,
        CancellationToken cancellation
    )
    {
        // A node that joined again also has its previous record, which is down.
        var nodes = await client.NodesAsync(cancellation);
        return nodes
            .GroupBy(node => node.Description?.Hostname ?? "")
            .ToDictionary(
                group => group.Key,
                group =>
                    (IReadOnlyDictionary<string, string>)
                        (group.MaxBy(n => n.Status?.State == "ready")!.Spec?.Labels ?? new Dictionary<string, string?>()).ToDictionary(
                            pair => pair.Key,
                            pair => pair.Value ?? ""
                        )
            );
    }

    private static async Task<string?> LabelAsync(
        EngineClient client,
        IReadOnlyDictionary<string, IReadOnlyDictionary<string, string>> labels,
        CancellationToken cancellation
    )
    {
        foreach (var node in await client.NodesAsync(cancellation))
        {
            if (labels.GetValueOrDefault(node.Description?.Hostname ?? "") is { } wanted)
            {
                var own = wanted.ToDictionary(pair => pair.Key, string? (pair) => pair.Value);
                await client.ChangeNodeAsync(node.ID, spec => spec with { Labels = own }, cancellation);
            }
        }

        return "done";
    }
}
