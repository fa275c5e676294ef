using System.CommandLine;
using System.Globalization;
using Swarm.Engine;
using Swarm.Lab.Disks;
using Swarm.Lab.Nodes;

namespace Swarm.Commands.Labs;

/// <summary>`swarm lab` commands for disk faults, and for moving or slowing down a node.</summary>
internal static class LabDiskCommands
{
    /// <summary>Returns the disk's state as one word for `status`.</summary>
    public static string StateName(DiskState state) => state == DiskState.None ? "folder" : state.ToString().ToLowerInvariant();

    /// <exception cref="FormatException">The text is not a size.</exception>
    public static long? Size(string? text) =>
        text is null ? null
        : ByteSize.TryParse(text, out var bytes) ? bytes
        : throw new FormatException($"invalid disk size '{text}': use 512m or 2g");

    public static IEnumerable<Command> OfDisks(LabContext context) =>
        [
            LabCommands.Fault(context, "powercut", "Power off nodes and lose data that was not fsynced", (lab, nodes, c) =>
                lab.PowerCutAsync(nodes, c)
            ),
            LabCommands.Fault(context, "fill", "Fill the disks of nodes", OnEach((lab, node, c) => lab.FillDiskAsync(node, c))),
            LabCommands.OnNodes(context, "free", "Free the disks that 'fill' filled", OnEach((lab, node, c) => lab.FreeDiskAsync(node, c))),
            LabCommands.Fault(
                context,
                "break",
                "Fail all disk writes of nodes until they are restarted",
                OnEach((lab, node, c) => lab.BreakDiskAsync(node, c))
            ),
            LabCommands.Fault(
                context,
                "wipe",
                "Power off nodes and erase their disks",
                OnEach((lab, node, c) => lab.WipeDiskAsync(node, c))
            ),
            Rejoin(context),
            Throttle(context),
        ];

    private static Command Rejoin(LabContext context)
    {
        var node = new Argument<string>("NODE");
        var busybox = LabLifeCommands.Busybox();
        return context.Local(
            new Command("rejoin", "Switch on and join a node that was wiped or has left, and replace its old record") { node, busybox },
            async (parsed, cancellation) =>
            {
                var (lab, name) = (context.Open(parsed), parsed.GetRequiredValue(node));
                await lab.RejoinAsync(name, parsed.GetValue(busybox), cancellation);
                context.Progress(
                    $"{name} is a {LabViewCommands.RoleName((await lab.SurveyAsync(cancellation)).RoleOf(name))} of the cluster"
                );
                return 0;
            }
        );
    }

    public static Command Move(LabContext context)
    {
        var node = new Argument<string>("NODE");
        return context.Local(new Command("move", "Restart a node with a new address") { node }, async (parsed, cancellation) =>
        {
            var lab = context.Open(parsed);
            await new QuorumWarning(context, lab).BeforeRestartAsync([parsed.GetRequiredValue(node)], cancellation);
            var address = await lab.MoveAsync(parsed.GetRequiredValue(node), cancellation);
            await context.Cli.Out.WriteLineAsync(address.ToString());
            return 0;
        });
    }

    public static Command Squeeze(LabContext context)
    {
        var node = new Argument<string>("NODE");
        var share = new Argument<string>("PERCENT") { Description = "Share of one CPU, for example 20%; 0 removes the limit" };
        return context.Local(new Command("squeeze", "Limit the CPU time of a node") { node, share }, async (parsed, cancellation) =>
        {
            var text = parsed.GetRequiredValue(share);
            if (!int.TryParse(text.TrimEnd('%'), NumberStyles.None, CultureInfo.InvariantCulture, out var percent))
            {
                throw new FormatException($"invalid CPU share '{text}': use a percentage such as 20%");
            }

            await context.Open(parsed).SqueezeAsync(parsed.GetRequiredValue(node), percent, cancellation);
            return 0;
        });
    }

    private static Command Throttle(LabContext context)
    {
        var node = new Argument<string>("NODE");
        var read = new Option<string?>("--read") { HelpName = "speed", Description = "Bytes read per second, for example 20m" };
        var write = new Option<string?>("--write") { HelpName = "speed", Description = "Bytes written per second, for example 5m" };
        var operations = new Option<int>("--iops")
        {
            HelpName = "number",
            Description = "Reads per second, and writes per second; with 50, each one takes 20 ms",
        };
        return context.Local(
            new Command("throttle", "Slow down the disk of a node; without options, end this") { node, read, write, operations },
            async (parsed, cancellation) =>
            {
                var speed = DiskSpeed.Parse(parsed.GetValue(read), parsed.GetValue(write), parsed.GetValue(operations));
                var isSlow = speed != new DiskSpeed(0, 0, 0);
                await context.Open(parsed).ThrottleDiskAsync(parsed.GetRequiredValue(node), isSlow ? speed : null, cancellation);
                return 0;
            }
        );
    }

    public static Command Clock(LabContext context)
    {
        var node = new Argument<string>("NODE");
        var offset = new Argument<string>("OFFSET")
        {
            Description = "Offset from this machine's clock, for example +3d, -1h or +10m; reset removes it",
        };
        return context.Local(new Command("clock", "Change the clock of a node's daemon") { node, offset }, async (parsed, cancellation) =>
        {
            var by = NodeClock.Parse(parsed.GetRequiredValue(offset));
            await context.Open(parsed).SetClockAsync([parsed.GetRequiredValue(node)], by, cancellation);
            return 0;
        });
    }

    private static Func<Swarm.Lab.Lab, string[], CancellationToken, Task> OnEach(
        Func<Swarm.Lab.Lab, string, CancellationToken, Task> action
    ) =>
        async (lab, nodes, cancellation) =>
        {
            // A mistyped name must not end the command halfway.
            foreach (var node in Array.ConvertAll(nodes, lab.Record.Node))
            {
                await action(lab, node.Name, cancellation);
            }
        };
}
