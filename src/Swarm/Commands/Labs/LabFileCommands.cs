using System.CommandLine;
using System.Text;
using Swarm.Api.Client;
using Swarm.Cli.Stacks;
using Swarm.Compose;
using Swarm.Compose.Conversion;
using Swarm.Compose.Deployment;
using Swarm.Compose.Loading;
using Swarm.Compose.Tree;
using Swarm.Lab;
using Swarm.Lab.Images;
using Swarm.Lab.Members;
using Swarm.Lab.State;
using Swarm.Linux;

namespace Swarm.Commands.Labs;

/// <summary>`swarm lab save`, and what `swarm lab up --file` adds to a new lab: images, labels, links and stacks.</summary>
internal static class LabFileCommands
{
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
                var lab = context.OpenNamed(parsed, parsed.GetValue(name));
                var survey = await lab.SurveyAsync(cancellation);
                if (!survey.IsUnjoined)
                {
                    await SayOtherStacksAsync(context, survey.OnlyCluster(), survey.Lab, cancellation);
                }

                var text = YamlText.Of(LabFile.Of(survey).ToYaml());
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

            if (file.Labels.Count + stacks.Count > 0)
            {
                var images = new LabImages(lab, context.Progress) { Bases = LabImageCommands.Engines(context, parsed) };
                await FillClusterAsync(context, lab, images, file, stacks, cancellation);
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

    /// <summary>All stacks are deployed before the first is awaited, because one may need another.</summary>
    private static async Task FillClusterAsync(
        LabContext context,
        Swarm.Lab.Lab lab,
        LabImages images,
        LabFile file,
        List<Stack> stacks,
        CancellationToken cancellation
    )
    {
        var survey = await lab.SurveyAsync(cancellation);
        var cluster = survey.OnlyCluster();
        foreach (var (node, labels) in file.Labels)
        {
            var (id, own) = (survey.AnswerOf(node).Id!, labels.ToDictionary(pair => pair.Key, string? (pair) => pair.Value));
            await cluster.AskAsync(client => client.ChangeNodeAsync(id, spec => spec with { Labels = own }, cancellation), cancellation);
        }

        using var manager = lab.Connect(cluster.Managers[0]);
        List<(string Stack, DeployResult Result)> deployments = [];
        foreach (var stack in stacks)
        {
            deployments.Add((stack.Name, await DeployAsync(context, images, manager, stack, cancellation)));
        }

        foreach (var (stack, result) in deployments)
        {
            if (
                result.Recorded is { } recorded
                && !await StackWait.CompletesAsync(manager.Endpoint, stack, recorded, context.Cli.Time, cancellation)
            )
            {
                throw new LabException($"stack {stack} does not run. To inspect its lab, add --keep-on-failure");
            }
        }
    }

    private static async Task<DeployResult> DeployAsync(
        LabContext context,
        LabImages images,
        EngineClient manager,
        Stack stack,
        CancellationToken cancellation
    )
    {
        foreach (var warning in stack.Warnings)
        {
            context.Progress(warning);
        }

        foreach (var build in stack.Builds)
        {
            if (!await images.HasAsync(build.Image, cancellation))
            {
                await images.BuildAsync(build.Image, build.Arguments, build.Variables, build.Input, cancellation);
            }
        }

        // A registry must not replace an image that was loaded or built. Nodes pull the others.
        var options = new DeployOptions(Prune: false, ResolveImage.Never, static _ => null, WithRegistryAuth: false);
        return await new StackDeployment(manager, stack, options, context.Progress, context.Progress).DeployAsync(cancellation);
    }

    private static async Task SayOtherStacksAsync(LabContext context, LabCluster cluster, LabRecord lab, CancellationToken cancellation)
    {
        var services = await cluster.AskAsync(client => client.ServicesAsync(cancellation), cancellation);
        var owners = services.Select(service => service.Spec!.Labels?.GetValueOrDefault(StackLabels.Namespace) ?? service.Spec.Name);
        if (owners.Except(lab.Stacks.Select(stack => stack.Name)).Order(StringComparer.Ordinal).ToList() is [_, ..] others)
        {
            context.Progress(
                $"the file lacks what was deployed by hand ({string.Join(", ", others)}): 'swarm lab snapshot' saves everything"
            );
        }
    }
}
