using System.CommandLine;
using Swarm.Engine.Configuration;
using Swarm.Lab;
using Swarm.Lab.Demo;
using Swarm.Lab.Network;
using Swarm.Lab.State;

namespace Swarm.Commands.Labs;

/// <summary>`swarm lab` commands that create, change and remove labs.</summary>
internal static class LabLifeCommands
{
    public static Command Up(LabContext context)
    {
        var name = OptionalName(LabOptions.DefaultName);
        var managers = new Option<int>("--managers", "-m") { DefaultValueFactory = _ => 3, Description = "Number of managers" };
        var workers = new Option<int>("--workers", "-w") { DefaultValueFactory = _ => 2, Description = "Number of workers" };
        var busybox = Busybox();
        var disk = new Option<string?>("--disk")
        {
            HelpName = "size",
            Description = "Size of a separate disk per node, for example 2g; required by powercut, fill, break and throttle",
        };
        var separate = new Option<bool>("--separate-disks") { Description = "Give each node its own files for bind mounts, as on servers" };
        var clocks = new Option<bool>("--clocks") { Description = "Allow changing the clocks of nodes; required by clock" };
        var binaries = new Option<string[]>("--binary")
        {
            HelpName = "NODE=path",
            Description = "Binary of a single node, for example of an older version",
        };
        var ports = new Option<string[]>("--publish", "-p")
        {
            HelpName = "port[:lab-port]",
            Description = "Make a port of the lab reachable at 127.0.0.1, for example 8080 or 8080:80",
        };
        var mounts = new Option<string[]>("--mount")
        {
            HelpName = "folder:path[:ro]",
            Description = "Folder of this machine that containers on all nodes can mount from another path, for example ./data:/srv/data",
        };
        var unjoined = new Option<bool>("--unjoined") { Description = "Leave the nodes in no cluster, to run init and join by hand" };
        var sizes = new SizeFlags();
        var offline = Offline();
        var internet = Internet();
        var keep = new Option<bool>("--keep-on-failure") { Description = "Keep the lab if it fails to start" };
        var file = new Option<string?>("--file", "-f") { HelpName = "lab.yaml", Description = "File that describes the lab" };
        Option[] settings = [managers, workers, unjoined, sizes.Cpus, sizes.Memory, disk, separate, clocks, binaries, ports, mounts];
        return context.Local(
            new Command("up", "Create and start a lab")
            {
                name,
                file,
                managers,
                workers,
                unjoined,
                sizes.Cpus,
                sizes.Memory,
                busybox,
                disk,
                separate,
                clocks,
                binaries,
                ports,
                mounts,
                offline,
                internet,
                keep,
            },
            async (parsed, cancellation) =>
            {
                var described = parsed.GetValue(file) is { } path ? LabFileCommands.Read(path) : null;
                if (described is not null && settings.FirstOrDefault(s => parsed.GetResult(s) is { Implicit: false }) is { } setting)
                {
                    throw new LabException($"{setting.Name} cannot be combined with --file: write it into the file");
                }

                if (described is not { Images.Count: > 0 } && context.Cli.NamedEngine(parsed) is not null)
                {
                    throw new LabException("--host and --context name the source of a lab file's images, and this lab has none");
                }

                var (managerNames, workerNames) = (
                    LabFile.Names('m', parsed.GetValue(managers)),
                    LabFile.Names('w', parsed.GetValue(workers))
                );
                described ??= new LabFile
                {
                    Managers = managerNames,
                    Workers = workerNames,
                    Unjoined = parsed.GetValue(unjoined),
                    Sizes = sizes.Read(parsed, [.. managerNames, .. workerNames]),
                    DiskBytes = LabDiskCommands.Size(parsed.GetValue(disk)),
                    SeparateDisks = parsed.GetValue(separate),
                    Clocks = parsed.GetValue(clocks),
                    Binaries = BinariesOf(parsed.GetValue(binaries) ?? []),
                    Ports = [.. (parsed.GetValue(ports) ?? []).Select(PublishedPort.Parse).Distinct()],
                    Folders = [.. (parsed.GetValue(mounts) ?? []).Select(BindFolder.Parse)],
                };
                var options = new LabOptions
                {
                    Name = context.Named(parsed, Typed(parsed, name)) ?? described.Name ?? parsed.GetRequiredValue(name),
                    Managers = described.Managers.Count,
                    Workers = described.Workers.Count,
                    Nodes = [.. described.Managers, .. described.Workers],
                    Unjoined = described.Unjoined,
                    Sizes = described.Sizes,
                    Binary = Binary,
                    Busybox = parsed.GetValue(busybox),
                    DiskBytes = described.DiskBytes,
                    SeparateDisks = described.SeparateDisks,
                    Clocks = described.Clocks,
                    Binaries = described.Binaries,
                    Ports = described.Ports,
                    Folders = described.Folders,
                    Offline = parsed.GetValue(offline) || described.Offline,
                    Internet = parsed.GetValue(internet) || described.Internet,
                    KeepOnFailure = parsed.GetValue(keep),
                    SudoUser = SudoLabs.Caller,
                };
                var lab = await LabFileCommands.UpAsync(context, parsed, described, options, cancellation);
                SayIfSizesAreNotHeld(context, options.Sizes.Count > 0);
                await context.Cli.Out.WriteLineAsync($"export DOCKER_HOST={lab.Paths(options.Nodes[0]).DockerHost}");
                return 0;
            }
        );
    }

    public static Command Add(LabContext context)
    {
        var manager = new Option<bool>("--manager") { Description = "Join as a manager instead of a worker" };
        var busybox = Busybox();
        var sizes = new SizeFlags();
        var command = new Command("add", "Add a node to a lab") { manager, sizes.Cpus, sizes.Memory, busybox };
        return context.Local(command, async (parsed, cancellation) =>
        {
            var lab = context.Open(parsed);
            var size = sizes.Read(parsed, [""]).GetValueOrDefault("");
            var options = new LabOptions
            {
                Binary = lab.Record.Binary,
                Busybox = parsed.GetValue(busybox),
                Size = size,
            };
            SayIfSizesAreNotHeld(context, size is not null);
            var role = parsed.GetValue(manager) ? LabRole.Manager : LabRole.Worker;
            await context.Cli.Out.WriteLineAsync(await lab.AddAsync(role, options, context.Progress, cancellation));
            return 0;
        });
    }

    public static Command Remove(LabContext context)
    {
        var node = new Argument<string>("NODE");
        var force = new Option<bool>("--force", "-f") { Description = "Remove the node even if the cluster is unreachable" };
        return context.Local(
            new Command("rm", "Remove a node from the cluster and the lab") { node, force },
            async (parsed, cancellation) =>
            {
                var name = parsed.GetRequiredValue(node);
                var lab = context.OpenFor(parsed, [name], forLab: "down");
                var warning = new QuorumWarning(context, lab);
                await lab.RemoveAsync(name, parsed.GetValue(force), () => warning.BeforeLossAsync([name], cancellation), cancellation);
                await context.ReportAsync(lab, $"{name} is removed", cancellation);
                return 0;
            }
        );
    }

    public static Command Down(LabContext context)
    {
        var names = new Argument<string[]>("NAME")
        {
            Arity = ArgumentArity.ZeroOrMore,
            Description = "Labs to remove (default: the only one)",
        };
        var all = new Option<bool>("--all") { Description = "Remove all labs on this machine" };
        return context.Local(new Command("down", "Stop labs and delete their data") { names, all }, async (parsed, cancellation) =>
        {
            foreach (var name in ChooseForRemoval(context, parsed, parsed.GetValue(names) ?? [], parsed.GetValue(all)))
            {
                // A cleanup step must succeed, also if its lab has never started.
                var exists = Swarm.Lab.Lab.Names(context.Host).Contains(LabName.Lab(name));
                if (!exists && SudoLabs.IsOfRoot(name))
                {
                    throw new LabException($"lab {name} was created with sudo: run 'swarm lab down' with sudo, too");
                }

                await (exists ? Swarm.Lab.Lab.DownAsync(context.Host, name, cancellation) : Task.CompletedTask);
                context.Progress(exists ? $"lab {name} is down" : $"there is no lab {name}, so nothing was removed");
            }

            return 0;
        });
    }

    public static Command Stop(LabContext context) =>
        OnLab(context, "stop", forNode: "kill", "Shut down all nodes of a lab and keep their data", async (lab, cancellation) =>
        {
            await lab.StopAsync(cancellation);
            context.Progress($"lab {lab.Name} is stopped: continue with 'swarm lab start {lab.Name}'");
        });

    public static Command Start(LabContext context) =>
        OnLab(
            context,
            "start",
            forNode: "restart",
            "Switch on all nodes of a lab, also after a restart of this machine",
            async (lab, cancellation) =>
            {
                await lab.StartAsync(cancellation);
                await context.ReportAsync(lab, $"lab {lab.Name} is running", cancellation);
            }
        );

    private static Command OnLab(
        LabContext context,
        string name,
        string forNode,
        string description,
        Func<Swarm.Lab.Lab, CancellationToken, Task> action
    )
    {
        var named = new Argument<string?>("NAME") { Arity = ArgumentArity.ZeroOrOne };
        return context.Local(new Command(name, description) { named }, async (parsed, cancellation) =>
        {
            await action(context.OpenNamed(parsed, parsed.GetValue(named), forNode), cancellation);
            return 0;
        });
    }

    public static Command Demo(LabContext context)
    {
        var name = OptionalName(LabDemo.DefaultName);
        var busybox = Busybox();
        var offline = Offline();
        return context.Local(
            context.Cli.WithoutEngine(
                new Command("demo", "Start a cluster of five nodes, crash the leader and measure the recovery") { name, busybox, offline }
            ),
            async (parsed, cancellation) =>
            {
                var options = new LabOptions
                {
                    Name = context.Named(parsed, Typed(parsed, name)) ?? parsed.GetRequiredValue(name),
                    Binary = Binary,
                    Busybox = parsed.GetValue(busybox),
                    Offline = parsed.GetValue(offline),
                    SudoUser = SudoLabs.Caller,
                };
                await new LabDemo(context.Host, options, context.Cli.Out).RunAsync(cancellation);
                return 0;
            }
        );
    }

    /// <summary>Path of this program, which the lab's daemons run too.</summary>
    private static string Binary =>
        Environment.ProcessPath ?? throw new LabException("cannot determine the path of this program: /proc is not mounted");

    /// <summary>Returns an argument unless it has its default.</summary>
    private static string? Typed(ParseResult parsed, Argument<string> name) => parsed.GetResult(name)?.Tokens.FirstOrDefault()?.Value;

    private static IReadOnlyList<string> ChooseForRemoval(LabContext context, ParseResult parsed, string[] arguments, bool isAll)
    {
        if (isAll && (arguments.Length > 0 || context.Named(parsed) is not null))
        {
            throw new LabException("--all removes every lab: omit either it or the name");
        }

        Array.ForEach(arguments, argument => context.RefuseNode(parsed, argument, forNode: "rm"));
        return arguments switch
        {
            _ when isAll => Swarm.Lab.Lab.Names(context.Host),
            [] => [context.ChooseForRemoval(parsed)],
            _ => [.. arguments.Select(argument => context.Choose(parsed, argument))],
        };
    }

    private static void SayIfSizesAreNotHeld(LabContext context, bool hasSizes)
    {
        if (hasSizes && Swarm.Lab.Processes.UserSession.Current is not null)
        {
            context.Progress("without root, nodes report their sizes to the scheduler, but are not held to them");
        }
    }

    private static Dictionary<string, string> BinariesOf(string[] arguments)
    {
        var binaries = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var argument in arguments)
        {
            if (argument.Split('=', 2) is not [{ Length: > 0 } node, { Length: > 0 } path])
            {
                throw new LabException($"invalid --binary '{argument}': use NODE=PATH, for example m2=/path/to/swarm");
            }

            binaries[node] = path;
        }

        return binaries;
    }

    private static Argument<string> OptionalName(string name) =>
        new("NAME") { DefaultValueFactory = _ => name, Arity = ArgumentArity.ZeroOrOne };

    public static Option<bool> Offline() => new("--offline") { Description = "Do not pull images through this machine" };

    public static Option<bool> Internet() =>
        new("--internet") { Description = "Let containers and builds reach the internet; needs slirp4netns" };

    public static Option<string> Busybox() =>
        new("--busybox")
        {
            DefaultValueFactory = _ => LabOptions.FindBusybox(),
            Description = "Static busybox binary for the image busybox:latest",
            HelpName = "file",
        };
}
