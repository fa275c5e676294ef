using System.CommandLine;
using Swarm.Cli.OwnCommands;
using Swarm.Daemon.Options;

namespace Swarm.Commands.Machines;

/// <summary>`swarm machine init SERVER...`.</summary>
internal static class MachineCommands
{
    private const uint DefaultDataPathPort = 4789;

    public static Command Build(CliContext cli) => new("machine", "Install Swarm on servers") { Init(cli) };

    private static Command Init(CliContext cli)
    {
        var targets = new Argument<string[]>("SERVER")
        {
            Description = "[user@]host[:port]. To extend a cluster, also name one of its managers",
            Arity = ArgumentArity.OneOrMore,
        };
        var package = new Option<string>("--package")
        {
            Description = "A .deb, an .rpm, a .tar.gz or a program to install (default: this program)",
            HelpName = "file",
        };
        var upgrade = new Option<bool>("--upgrade") { Description = "Also install on servers that have Swarm, one after the other" };
        var managers = new Option<int?>("--managers")
        {
            Description = "Managers that the cluster should have (default: 3, or 1 if it has fewer than three nodes)",
            HelpName = "count",
        };
        var link = new Option<string>("--interface")
        {
            Description = "Network interface between the nodes (default: the address that ssh connects to)",
            HelpName = "name",
        };
        var identity = new Option<string>("--identity", "-i") { Description = "Private key for ssh", HelpName = "file" };
        var configuration = new Option<string>("--ssh-config") { Description = "Configuration file for ssh", HelpName = "file" };
        var command = new Command("init", "Install Swarm on servers over ssh and join them into a cluster; can be repeated")
        {
            targets,
            package,
            upgrade,
            managers,
            link,
            identity,
            configuration,
        };
        return cli.Local(command, async (parsed, cancellation) =>
        {
            if (parsed.GetValue(managers) < 1)
            {
                throw new CommandException("--managers must be at least 1", CliContext.UsageError);
            }

            if (parsed.GetRequiredValue(targets).FirstOrDefault(target => target.StartsWith('-')) is { } flag)
            {
                throw new CommandException($"unknown flag: {flag}", CliContext.UsageError);
            }

            var named = parsed.GetValue(package) is { } path ? InstallSource.Open(path) : null;
            string[] options =
            [
                .. parsed.GetValue(identity) is { } key ? (string[])["-i", key] : [],
                .. parsed.GetValue(configuration) is { } file ? (string[])["-F", file] : [],
            ];
            await WithServersAsync(
                [.. parsed.GetRequiredValue(targets).Distinct()],
                options,
                async servers =>
                {
                    var setup = new ClusterSetup(
                        cli,
                        servers,
                        () => named ?? InstallSource.Open(Environment.ProcessPath!),
                        parsed.GetValue(link)
                    );
                    Server manager;
                    try
                    {
                        manager = await setup.RunAsync(parsed.GetValue(managers), parsed.GetValue(upgrade), cancellation);
                    }
                    catch (CommandException e) when (setup.HasBegunJoining)
                    {
                        throw new CommandException($"{e.Message}\n\n{Firewall(DefaultDataPathPort)}\nThen repeat this command.");
                    }

                    await ConcludeAsync(cli, manager, cancellation);
                },
                cancellation
            );
            return 0;
        });
    }

    /// <summary>Logs in to all servers before anything changes, one at a time because ssh may ask questions.</summary>
    private static async Task WithServersAsync(
        string[] targets,
        string[] options,
        Func<IReadOnlyList<Server>, Task> action,
        CancellationToken cancellation
    )
    {
        var sockets = Directory.CreateTempSubdirectory("swarm-ssh-");
        var (logins, servers) = (new List<SshLogin>(), new List<Server>());
        try
        {
            logins.AddRange(targets.Select((target, number) => new SshLogin(target, options, $"{sockets.FullName}/{number}")));
            foreach (var login in logins)
            {
                servers.Add(await Server.OpenAsync(login, cancellation));
            }

            await action(servers);
        }
        finally
        {
            servers.ForEach(server => server.Dispose());
            foreach (var login in logins)
            {
                await login.DisposeAsync();
            }

            sockets.Delete(recursive: true);
        }
    }

    private static async Task ConcludeAsync(CliContext cli, Server manager, CancellationToken cancellation)
    {
        await cli.Out.WriteLineAsync();
        DoctorCommand.Write(cli.Out, await DoctorCommand.AskAsync(manager.Engine, cancellation), listsPassed: false);
        var cluster = await manager.Engine.InspectSwarmAsync(cancellation);
        await cli.Out.WriteLineAsync($"\n{Firewall(cluster.DataPathPort)}\nTo use the cluster from this machine:");
        if (manager.NeedsSudo)
        {
            await cli.Out.WriteLineAsync($"  on {manager.Name}: sudo usermod -aG swarm $USER    # equals root access");
        }

        await cli.Out.WriteLineAsync($"  export DOCKER_HOST=ssh://{manager.Name}{DaemonDefaults.Swarm.Socket}");
    }

    private static string Firewall(uint dataPathPort) =>
        $"""
            A firewall must let through:
              between the nodes only   2377/tcp (cluster), {dataPathPort}/udp (overlay networks), {dataPathPort + 1}/udp (encrypted ones)
              for a floating address   VRRP (IP protocol 112) between the nodes
              from visitors            80/tcp and 443/tcp (sites), and the ports that services publish

            """;
}
