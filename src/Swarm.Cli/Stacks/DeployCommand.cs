using Swarm.Api.Wire;
using Swarm.Cli.Output;
using Swarm.Cli.Services;
using Swarm.Compose;
using Swarm.Compose.Conversion;
using Swarm.Compose.Deployment;
using Swarm.Compose.Loading;
using Swarm.Compose.Tree;

namespace Swarm.Cli.Stacks;

/// <summary>`docker stack deploy` and `docker stack config`.</summary>
internal static class DeployCommand
{
    public static Command Create() => Define(asDocker: false);

    public static Command CreateForDocker() => Define(asDocker: true);

    private static Command Define(bool asDocker)
    {
        var flags = new FlagSet();
        var files = new ComposeFlags(flags);
        var prune = flags.Switch("prune", null, "Remove services that the compose files no longer have");
        var resolve = flags.Text(
            "resolve-image",
            null,
            "When to ask the registry for the image's digest: always, changed or never",
            "always"
        );
        var withAuth = flags.Switch("with-registry-auth", null, "Send the credentials of the registry to the nodes");
        var build = flags.Switch("build", null, "Also build the services that name an image");
        var dryRun = flags.Switch("dry-run", null, "Only show what would be built, sent, created, changed and removed");
        var keep = flags.Switch("keep-data", null, "Let a mount whose source has changed continue with the data that it has");
        var force = flags.Switch("force", null, "Deploy although a service loses data, or data gets a second writer");
        var node = flags.Text("node", null, "Node for a project that assumes one machine");
        var message = flags.Text("message", 'm', DeploymentCommands.MessageHelp);
        var stopJobs = flags.Switch("stop-jobs", null, DeploymentCommands.StopJobsHelp);
        var rollsBack = flags.Switch("rollback-on-failure", null, "Let the managers undo this deployment if it fails");
        var allowsRejected = flags.Switch("allow-rejected", null, "Deploy an image although it was rolled back");
        var wait = new WaitFlags(flags, detaches: asDocker);
        var (usage, count) = asDocker ? ("STACK", ArgumentCount.Exactly(1)) : ("STACK [SERVICE...]", ArgumentCount.AtLeast(1));
        return new Command(usage, "Create or update a stack from compose files", flags, count, async call =>
        {
            var session = call.Session;
            if (!Enum.TryParse<ResolveImage>(resolve.Value, ignoreCase: true, out var when))
            {
                throw new CommandException($"Invalid option {resolve.Value} for flag --resolve-image");
            }

            if (session.IsDocker && (force.Value || keep.Value || node.Value is [_, ..]))
            {
                throw new CommandException("docker's stacks have no --force, --keep-data or --node: use `swarm stack deploy`");
            }

            if (session.IsDocker && (stopJobs.Value || message.IsSet || rollsBack.Value || allowsRejected.Value))
            {
                throw new CommandException("docker's stacks have no history, which that flag needs: use `swarm stack deploy`");
            }

            string[] names = [.. call.Arguments.Skip(1)];
            if (prune.Value && names.Length > 0)
            {
                throw new CommandException("--prune concerns the whole stack: omit either the flag or the names of services");
            }

            var project = files.Load(session, call.Arguments[0]);
            var stack = Convert(session, project, build.Value);
            var selected = ServiceSelection.Of(stack, names);
            if (when != ResolveImage.Never && await StackBuilds.MissingAsync(call, selected) is { Count: > 0 } missing)
            {
                stack = StackConversion.ConvertWithBuilds(project, missing.Contains);
                selected = ServiceSelection.Of(stack, names);
            }

            foreach (var remark in stack.Warnings)
            {
                await session.Error.WriteLineAsync(remark);
            }

            var built = selected.Builds.Select(one => one.Image).Distinct().ToDictionary(tag => tag);
            var options = new DeployOptions(prune.Value, when, session.Configuration.Credentials.For, withAuth.Value)
            {
                Forces = force.Value,
                KeepsData = keep.Value,
                Node = node.Value is [_, ..] name ? name : null,
                Services = names,
                AsDocker = asDocker,
            };
            var progress = wait.IsQuiet ? TextWriter.Null : session.Out;
            var deployment = new StackDeployment(session.Engine, stack, options, Say, session.Error.WriteLine)
            {
                Built = built,
                Request = new(null, null, null, message.Value, stopJobs.Value)
                {
                    RollbackOnFailure = rollsBack.Value,
                    AllowRejected = allowsRejected.Value,
                },
                Progress = new UploadBar(progress, session.Streams.IsTerminal ? session.Streams.Columns : null, session.Time).Show,
                Build = () => StackBuilds.RunAsync(call, selected.Builds, built, wait.IsQuiet),
            };
            if (dryRun.Value)
            {
                await deployment.DescribeAsync(call.Cancellation);
                return 0;
            }

            return await DeployAsync(call, deployment, stack.Name, wait);

            void Say(string line)
            {
                progress.WriteLine(line);
                progress.Flush();
            }
        });
    }

    public static Command Config()
    {
        var flags = new FlagSet();
        var files = new ComposeFlags(flags);
        var skip = flags.Switch("skip-interpolation", null, "Only merge the files, and leave their variables as they are");
        return new Command("", "Show the compose files merged and with their variables filled in", flags, ArgumentCount.None, async call =>
        {
            var project = files.Load(call.Session, "stack", skip.Value);

            // A value with a variable cannot be checked, and its dollar signs are escaped already.
            if (skip.Value && YamlText.Of(project.Root) is var text && text.Contains('$', StringComparison.Ordinal))
            {
                await call.Session.RawOut.WriteAsync(text);
                return 0;
            }

            foreach (var remark in Convert(call.Session, project, buildsAll: false).Warnings)
            {
                await call.Session.Error.WriteLineAsync(remark);
            }

            YamlText.Write(project.Root, call.Session.RawOut);
            return 0;
        });
    }

    private static async Task<int> DeployAsync(Invocation call, StackDeployment deployment, string stack, WaitFlags wait)
    {
        var (session, cancellation) = (call.Session, call.Cancellation);
        var result = await deployment.DeployAsync(cancellation);
        if (result.Recorded is not { } recorded)
        {
            var status = await wait.WaitAsync(session, result.Ids, cancellation, before: result.Before, isQuiet: result.IsUnchanged);
            if (result.IsUnchanged && !wait.IsQuiet && !wait.Detaches)
            {
                var specs = result.Before.IntersectBy(result.Ids, service => service.ID).Select(service => service.Spec!);
                var lines = specs.Select(spec =>
                    (spec.Name!, StepInfo.Unchanged, StepInfo.Shorten(spec.TaskTemplate!.ContainerSpec!.Image!))
                );
                await session.Out.WriteAsync(DeploymentWatch.Summary(lines));
            }

            await result.VerifyAsync(session.Engine, cancellation);
            return status;
        }

        var watch = new DeploymentWatch(session, stack, wait);
        var last = await watch.FollowAsync(recorded, cancellation);
        var outcome = await watch.ReportAsync(last, cancellation);
        if (deployment.Request.RollbackOnFailure && last.RolledBackBy is { } rollback)
        {
            await watch.FollowRollbackAsync(rollback, cancellation);
            return outcome;
        }

        // The files of a service that has not begun cannot have arrived.
        if (!last.Services.Any(step => step.State is StepInfo.Waiting or StepInfo.NotBegun or StepInfo.Superseded))
        {
            await result.VerifyAsync(session.Engine, cancellation);
        }

        return outcome;
    }

    private static Stack Convert(Session session, ComposeProject project, bool buildsAll)
    {
        if (session.IsDocker && buildsAll)
        {
            throw new CommandException("docker's stacks are not built: use `swarm stack deploy --build`");
        }

        return session.IsDocker ? StackConversion.Convert(project) : StackConversion.ConvertWithBuilds(project, _ => buildsAll);
    }

    /// <summary>Flags that select the compose files, variables and profiles.</summary>
    private sealed class ComposeFlags(FlagSet flags)
    {
        private readonly Flag<IReadOnlyList<string>> _files = flags.List(
            "compose-file",
            'c',
            "Compose file, or - for the standard input; each is merged over the previous ones",
            "strings"
        );
        private readonly Flag<IReadOnlyList<string>> _environment = flags.List(
            "env-file",
            null,
            "File of variables to use instead of .env"
        );
        private readonly Flag<IReadOnlyList<string>> _profiles = flags.List(
            "profile",
            null,
            "Include the services of a profile; * for all"
        );

        public ComposeProject Load(Session session, string stack, bool skipsInterpolation = false)
        {
            string[] named = [.. _files.Value.SelectMany(file => file.Split(',', StringSplitOptions.RemoveEmptyEntries))];
            var options = new ComposeOptions
            {
                Files = named is [] && session.IsDocker ? [.. ComposeFiles.Names.Where(File.Exists).Take(1)] : named,
                StackName = stack,
                EnvironmentFiles = _environment.Value,
                Profiles = _profiles.Value.ToHashSet(StringComparer.Ordinal),
                Variables = Environment.GetEnvironmentVariable,
                InputBytes = session.Streams.Input,
                SkipsInterpolation = skipsInterpolation,
                HasRawEnvironmentFiles = session.IsDocker,
                WorkingFolder = Directory.GetCurrentDirectory(),
            };
            options = session.IsDocker ? options : ComposeFiles.Complete(options);
            if (options.Files.Count == 0)
            {
                throw new CommandException("no compose file found: name one with --compose-file");
            }

            var found = string.Join(", ", options.Files.Select(file => Path.GetRelativePath(options.WorkingFolder, file)));
            if (named is [] && !ComposeFiles.Names.Contains(found))
            {
                session.Error.WriteLine($"Using {found}");
            }

            return ComposeLoader.Load(options);
        }
    }
}
