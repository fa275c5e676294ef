using System.CommandLine;
using Swarm.Lab;
using Swarm.Lab.Network;
using Swarm.Lab.Nodes;
using Swarm.Lab.Processes;
using Swarm.Lab.State;

namespace Swarm.Commands.Labs;

/// <summary>`swarm lab` commands for network faults.</summary>
internal static class LabNetworkCommands
{
    public static Command Partition(LabContext context)
    {
        var groups = new Argument<string[]>("GROUPS")
        {
            Arity = ArgumentArity.OneOrMore,
            Description = "Groups of nodes, for example m1,m2 / m3,w1; all other nodes form another group",
        };
        return context.Local(new Command("partition", "Cut the network between groups of nodes") { groups }, async (parsed, cancellation) =>
        {
            var (lab, words) = (context.Open(parsed), parsed.GetRequiredValue(groups));
            RefuseAmbiguous(words);
            var cuts = Swarm.Lab.Network.Partition.Cuts(Swarm.Lab.Network.Partition.Parse(lab.Record, words));
            await new QuorumWarning(context, lab).BeforeCutsAsync(cuts, cancellation);
            await lab.PartitionAsync(words, cancellation);
            await context.Cli.Out.WriteLineAsync(Groups(lab.Record));
            return 0;
        });
    }

    public static Command Cut(LabContext context)
    {
        var edges = new Argument<string[]>("EDGE")
        {
            Arity = ArgumentArity.OneOrMore,
            Description = "Directed links, quoted for the shell: 'm1->m2' drops what m1 sends to m2",
        };
        var path = new Option<CutPath>("--path")
        {
            Description = "Traffic to drop: data for container networks only, control for everything else",
        };
        return context.Local(
            new Command("cut", "Drop traffic between nodes in one direction; replaces previous cuts") { edges, path },
            async (parsed, cancellation) =>
            {
                var (lab, links) = (context.Open(parsed), Swarm.Lab.Network.Cut.Parse(parsed.GetRequiredValue(edges)));
                var cuts = Swarm.Lab.Network.Cut.Checked(lab.Record, links, parsed.GetValue(path));
                await new QuorumWarning(context, lab).BeforeCutsAsync(cuts, cancellation);
                await lab.CutAsync(links, cancellation, parsed.GetValue(path));
                await context.Cli.Out.WriteLineAsync(string.Join(' ', lab.Record.Cuts));
                return 0;
            }
        );
    }

    /// <summary>Stays for the scripts that use it. The help offers `link --loss` instead.</summary>
    public static Command Lose(LabContext context)
    {
        var share = new Argument<string>("SHARE") { Description = "Share of packets, for example 20% or 0.2; 0 ends the loss" };
        var nodes = new Argument<string[]>("NODE") { Arity = ArgumentArity.ZeroOrMore, Description = "Nodes (default: all)" };
        var command = new Command("loss", "Drop random packets from and to nodes") { Hidden = true, Arguments = { share, nodes } };
        return context.Local(command, async (parsed, cancellation) =>
        {
            await context.Open(parsed).LossAsync(Loss.Parse(parsed.GetRequiredValue(share)), parsed.GetValue(nodes) ?? [], cancellation);
            return 0;
        });
    }

    public static Command Link(LabContext context)
    {
        var edges = new Argument<string[]>("EDGE")
        {
            Arity = ArgumentArity.ZeroOrMore,
            Description = "Directed links, quoted for the shell: 'm1->m2' is what m1 sends to m2 (default: all links)",
        };
        var delay = Text("--delay", "time", "Delay of each packet, for example 40ms");
        var jitter = Text("--jitter", "time", "Greatest random deviation from the delay, for example 10ms");
        var loss = Text("--loss", "share", "Share of lost packets, for example 2%");
        var corrupt = Text("--corrupt", "share", "Share of packets that arrive with a wrong bit");
        var duplicate = Text("--duplicate", "share", "Share of packets that arrive twice");
        var rate = Text("--rate", "rate", "Limit of the bandwidth, for example 20mbit");
        var reorder = new Option<bool>("--reorder") { Description = "Let the jitter change the order of packets" };
        return context.Local(
            new Command("link", "Delay, lose or damage packets between nodes; without options, make the links perfect again")
            {
                edges,
                delay,
                jitter,
                loss,
                corrupt,
                duplicate,
                rate,
                reorder,
            },
            async (parsed, cancellation) =>
            {
                var quality = LinkQuality.Parse(
                    parsed.GetValue(delay),
                    parsed.GetValue(jitter),
                    ShareOf(parsed, loss),
                    ShareOf(parsed, corrupt),
                    ShareOf(parsed, duplicate),
                    parsed.GetValue(rate),
                    parsed.GetValue(reorder)
                );
                var links = Swarm.Lab.Network.Cut.Parse(parsed.GetValue(edges) ?? []);
                await context.Open(parsed).LinkAsync(links, quality, cancellation);
                return 0;
            }
        );

        static Option<string?> Text(string name, string value, string description) =>
            new(name) { HelpName = value, Description = description };
    }

    /// <summary>Runs the process that simulates a lab's links. Only the lab starts it.</summary>
    public static Command Relay(LabContext context)
    {
        var table = new Argument<string>("TABLE");
        return context.Local(new Command("relay", "Simulate the links of a lab") { Hidden = true, Arguments = { table } }, (parsed, _) =>
        {
            PacketRelay.Run(parsed.GetRequiredValue(table), context.Cli.Time, new Random());
            return Task.FromResult(0);
        });
    }

    public static Command Heal(LabContext context) =>
        context.Local(
            new Command("heal", "Repair the network: end cuts, partitions, delays and packet loss"),
            async (parsed, cancellation) =>
            {
                var lab = context.Open(parsed);
                var before = Describe(lab.Record).ToList();
                await lab.HealAsync(cancellation);
                foreach (var line in before.Except(Describe(lab.Record)).Select(fault => "ended " + fault))
                {
                    context.Progress(line);
                }

                context.Progress($"the network of lab {lab.Name} has no faults");
                return 0;
            }
        );

    /// <summary>Returns one line per active fault, or nothing.</summary>
    public static IEnumerable<string> Describe(LabRecord record)
    {
        if (record.Partition.Length > 0)
        {
            yield return "partition: " + Groups(record);
        }
        else if (record.Cuts.Length > 0)
        {
            yield return "cuts: " + string.Join(' ', record.Cuts);
        }

        if (record.Delay > TimeSpan.Zero)
        {
            yield return "delay: " + LinkQuality.Text(record.Delay);
        }

        foreach (var group in record.Links.GroupBy(link => link.Quality))
        {
            var isAll = group.Count() == record.Nodes.Length * (record.Nodes.Length - 1);
            yield return $"links: {group.Key} on {(isAll ? "all" : string.Join(' ', group.Select(link => $"{link.From}->{link.To}")))}";
        }

        if (record.Relay is { } relay && ProcFs.Find(relay) is null)
        {
            yield return "links: the process that simulates them died, and their packets are lost: use 'link' again, or 'heal'";
        }

        foreach (var group in record.Nodes.Where(n => n.Loss > 0).GroupBy(n => n.Loss, n => n.Name))
        {
            yield return $"loss: {Loss.Text(group.Key)} of {string.Join(',', group)}";
        }

        foreach (var node in record.Nodes.Where(n => n.CpuPercent is not null))
        {
            yield return $"squeezed: {node.Name} to {node.CpuPercent}% of one CPU";
        }

        foreach (var node in record.Nodes.Where(n => n.DiskSpeed is not null))
        {
            yield return $"slow disk: {node.Name} {node.DiskSpeed}";
        }

        foreach (var node in record.Nodes.Where(n => n.ClockOffset != TimeSpan.Zero))
        {
            yield return $"clock: {node.Name} is {NodeClock.Text(node.ClockOffset)} off";
        }
    }

    /// <summary>Without a slash, a space could separate either groups or nodes.</summary>
    private static void RefuseAmbiguous(string[] words)
    {
        var parts = string.Join(' ', words).Replace(", ", ",", StringComparison.Ordinal).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (parts.Length > 1 && !words.Any(word => word.Contains('/')))
        {
            throw new LabException(
                $"write '{string.Join(" / ", parts)}' for {parts.Length} groups, or '{string.Join(',', parts)}' for one"
            );
        }
    }

    private static string? ShareOf(ParseResult parsed, Option<string?> flag) =>
        parsed.GetValue(flag) switch
        {
            "1" => throw new LabException($"{flag.Name} 1 is ambiguous: write 1% or 100%"),
            var share => share,
        };

    private static string Groups(LabRecord record) => string.Join(" / ", record.Partition.Select(g => string.Join(',', g)));
}
