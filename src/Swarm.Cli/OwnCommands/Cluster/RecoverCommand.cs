using System.CommandLine;
using System.Net;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Output;
using Command = System.CommandLine.Command;

namespace Swarm.Cli.OwnCommands.Cluster;

/// <summary>`swarm recover`: asks the other managers, and then does what docker's `swarm init --force-new-cluster` does.</summary>
public static class RecoverCommand
{
    public static Command Build(CliContext cli)
    {
        var listen = new Option<string?>("--listen-addr")
        {
            Description = "Address on which this node listens for other nodes (default: unchanged)",
            HelpName = "host:port",
        };
        var advertise = new Option<string?>("--advertise-addr")
        {
            Description = "Address advertised to other nodes (default: unchanged)",
            HelpName = "host:port",
        };
        var dryRun = new Option<bool>("--dry-run")
        {
            Description = "Only show how recent this manager's state is, and what the others answer",
        };
        var force = new Option<bool>("--force")
        {
            Description = "Recover although a manager leads or has a newer log, or this node was removed",
        };
        const string description =
            "Rebuild the swarm from this manager after the others are lost; keeps services, networks, workers and the swarm's identity";
        return cli.OnEngine(
            new Command("recover", description) { listen, advertise, dryRun, force },
            async (parsed, client, cancellation) =>
            {
                var report = await InquireAsync(cli, client, cancellation);
                var refusal = parsed.GetValue(force) ? null : RefusalOf(report);
                if (parsed.GetValue(dryRun))
                {
                    await ShowAsync(cli, client, report, refusal, cancellation);
                    return;
                }

                if (refusal is not null)
                {
                    throw new IOException($"nothing was changed, because {refusal}");
                }

                var id = await client.InitSwarmAsync(
                    new InitRequest
                    {
                        ForceNewCluster = true,
                        ListenAddr = parsed.GetValue(listen),
                        AdvertiseAddr = parsed.GetValue(advertise),
                    },
                    keepsIdentity: !report.IsRemoved,
                    cancellation
                );
                if (report.IsRemoved)
                {
                    await cli.Out.WriteLineAsync(
                        $"This node ({id}) was removed from its swarm, and now manages a separate one with the services that it knew."
                    );
                    return;
                }

                await cli.Out.WriteLineAsync(
                    $"""
                    Swarm recovered: this node ({id}) is now the only manager.

                    Former managers rejoin as workers when they return. To remove those that will not: swarm node rm NODE
                    To add managers: swarm join-token manager, or swarm node promote NODE
                    """
                );
                if (await client.TryDataAsync(cancellation) is { } data)
                {
                    await ReportAsync(cli, data);
                }
            }
        );
    }

    private static async Task<RecoveryReport> InquireAsync(CliContext cli, EngineClient client, CancellationToken cancellation)
    {
        try
        {
            return await client.InquireAsync(cancellation);
        }
        catch (EngineClientException refusal) when (refusal.Status == HttpStatusCode.Forbidden)
        {
            return new RecoveryReport(
                IsRemoved: false,
                [new("", "this node", $"may not ask the others: {refusal.Message}", IsObstacle: true)]
            );
        }
        catch (EngineClientException docker) when (docker.Status == HttpStatusCode.NotFound)
        {
            await cli.Error.WriteLineAsync("WARNING: the other managers were not asked, because this engine cannot do that");
            return new RecoveryReport(IsRemoved: false, []);
        }
    }

    private static string? RefusalOf(RecoveryReport report)
    {
        if (report.IsRemoved)
        {
            return "this node was removed from its swarm. Run `swarm leave --force` and join again, "
                + "or use --force to make a separate swarm that starts the same services";
        }

        var obstacles = string.Join(
            "; ",
            report.Answers.Where(answer => answer.IsObstacle).Select(answer => $"{answer.Node} {answer.Text}")
        );
        if (obstacles.Length == 0)
        {
            return null;
        }

        return $"{obstacles}. Recover only a swarm without a leader, and on the manager with the newest log. "
            + "With --force, the others become workers, and what only they know is lost";
    }

    private static async Task ShowAsync(
        CliContext cli,
        EngineClient client,
        RecoveryReport report,
        string? refusal,
        CancellationToken cancellation
    )
    {
        if ((await client.InfoAsync(cancellation)).Swarm is { ControlAvailable: false, Error: [_, ..] error })
        {
            await cli.Out.WriteLineAsync($"This node has not opened its state: {error}");
        }
        else
        {
            var own = await client.DataAsync(node: "", isLocal: true, cancellation);
            await cli.Out.WriteLineAsync($"This manager's state has index {own.Index}, and {Describe(own.ChangedAt, cli.Time)}.");
        }

        foreach (var answer in report.Answers)
        {
            await cli.Out.WriteLineAsync($"{answer.Node} {answer.Text}.");
        }

        if (refusal is not null)
        {
            await cli.Out.WriteLineAsync($"A recovery would be refused, because {refusal}.");
        }
    }

    private static string Describe(DateTimeOffset? change, TimeProvider time) =>
        change is { } at ? $"its last change is from {at:u} ({Units.Age(at, time).ToLowerInvariant()})" : "its age is unknown";

    private static async Task ReportAsync(CliContext cli, DataList data)
    {
        await cli.Out.WriteLineAsync(
            $"The state is this manager's, and {Describe(data.RecoveredState, cli.Time)}. Later changes are lost."
        );
        await cli.Out.WriteLineAsync("Tasks that it does not know keep running, and `swarm doctor` names them.");
        foreach (var name in data.Stranded)
        {
            await cli.Error.WriteLineAsync(
                $"WARNING: only former managers have all of {name}. It is copied when they return, so keep their disks"
            );
        }
    }
}
