using System.Net;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Output;
using Swarm.Contracts.Values;

namespace Swarm.Cli.Volumes;

/// <summary>The commands of `swarm volume` that concern the data of services on all nodes.</summary>
internal static class ClusterVolumeCommands
{
    private static FieldList<ClusterVolume> Fields { get; } =
        new()
        {
            { "Name", "VOLUME NAME", volume => volume.Name },
            { "Node", "NODE", volume => volume.Node },
            { "State", "STATE", volume => volume.State },
            { "Size", "SIZE", volume => volume.Size is { } size ? HumanUnits.Size(size) : "N/A" },
            { "Users", "USERS", volume => string.Join(",", volume.Users) },
            { "Note", "NOTE", volume => volume.Note },
            { "Mountpoint", "MOUNTPOINT", volume => volume.Mountpoint ?? "" },
            { "Copy", "COPY", volume => volume.CopyID ?? "" },
            { "Data", "DATA", volume => volume.DataID ?? "" },
            { "Generation", "GENERATION", volume => $"{volume.Generation}" },
            { "LastWrite", "LAST WRITE", volume => $"{volume.ModifiedAt:u}" },
            { "Freeze", "FREEZE", volume => $"{volume.FreezeSeconds:0.00s}" },
            { "Labels", "LABELS", volume => Labels.Text(volume.Labels) },
        };

    public static async Task ListAsync(Session session, ListFlags list, CancellationToken cancellation)
    {
        var found = await session.Engine.ClusterVolumesAsync(withSizes: !list.IsQuiet, cancellation, list.Filters);

        // The user's default format is for the fields of local volumes.
        var format = list.HasFormat || list.IsQuiet ? list.Format(session) : "";
        var volumes = list.IsQuiet ? found.Volumes.DistinctBy(volume => volume.Name) : found.Volumes;
        await new ListFormat<ClusterVolume>(Fields, "{{.Name}}\t{{.Node}}\t{{.State}}\t{{.Size}}\t{{.Users}}\t{{.Note}}").WriteAsync(
            session,
            format,
            volumes
        );
        foreach (var sentence in found.Missing)
        {
            session.Warn(sentence);
        }
    }

    /// <summary>Returns false if the name can only mean a volume of the engine's own node.</summary>
    public static async Task<bool> TryRemoveAsync(Session session, string volume, bool force, CancellationToken cancellation)
    {
        var isLocal = await IsLocalAsync(session.Engine, volume, cancellation);
        try
        {
            var options = new QueryString().Add("force", force).Add("local", isLocal);
            var result = await session.Engine.RemoveClusterVolumeAsync(volume, options, cancellation);
            Array.ForEach(result?.Warnings ?? [], session.Warn);
            return result is { IsLeftToNode: false };
        }
        catch (EngineClientException e) when (isLocal && e.Status is HttpStatusCode.ServiceUnavailable or HttpStatusCode.Forbidden)
        {
            // Without a leader, the node decides by what it last heard. An authorization plugin may not know the route.
            return false;
        }
    }

    public static Command Move()
    {
        var flags = new FlagSet();
        var detach = flags.Switch("detach", 'd', "Return when the move has begun");
        return new Command(
            "VOLUME NODE",
            "Move a service's volume, and its tasks, to another node",
            flags,
            ArgumentCount.Exactly(2),
            async call =>
            {
                var session = call.Session;
                var change = await session.Engine.MoveVolumeAsync(call.Arguments[0], call.Arguments[1], call.Cancellation);
                if (!detach.Value)
                {
                    await VolumeSwitch.WaitAsync(session.Engine, change, session.Out, session.Time, call.Cancellation);
                }

                return 0;
            }
        );
    }

    public static Command Recover()
    {
        var flags = new FlagSet();
        var empty = flags.Switch("empty", null, "Continue with an empty volume, because its data is lost");
        var existing = flags.Switch("existing", null, "Continue with the copy on --node that has diverged or was set aside");
        var standby = flags.Switch("standby", null, "Continue with the standby copy, and lose the writes since its last refresh");
        var copy = flags.Text("copy", null, "With --existing: the copy to use, if the node has several");
        var node = flags.Text("node", null, "Node that will have the volume");
        return new Command("VOLUME", "Give up the current data of a service's volume", flags, ArgumentCount.Exactly(1), async call =>
        {
            var (session, volume) = (call.Session, call.Arguments[0]);
            var mayBeAwaited =
                (empty.Value, existing.Value, standby.Value, node.Value, copy.Value)
                is
                    (true, false, false, "", "")
                    or
                    (false, true, false, not "", "");
            if (mayBeAwaited && await session.Engine.TryReleaseDataAsync(volume, node.Value, call.Cancellation))
            {
                await session.Out.WriteLineAsync(
                    empty.Value ? $"tasks may start without {volume}" : $"tasks use {volume} on node {node.Value}"
                );
                return 0;
            }

            var beginning = (empty.Value, existing.Value, standby.Value, node.Value, copy.Value) switch
            {
                (true, false, false, _, "") => session.Engine.ResetVolumeAsync(volume, node.Value, call.Cancellation),
                (false, true, false, not "", _) => session.Engine.AdoptVolumeCopyAsync(volume, node.Value, copy.Value, call.Cancellation),
                (false, false, true, "", "") => PromoteAsync(session, volume, call.Cancellation),
                _ => throw new CommandException(
                    "use either --standby, --existing with --node, or --empty. "
                        + $"For a backup, use `swarm restore LOCATION --volume {volume} --replace`"
                ),
            };
            await VolumeSwitch.WaitAsync(session.Engine, await beginning, session.Out, session.Time, call.Cancellation);
            return 0;
        });
    }

    public static Command Discard()
    {
        var flags = new FlagSet();
        var copy = flags.Text("copy", null, "Delete only this copy");
        var force = flags.Switch("force", 'f', "Also delete a copy that may be the last with its data");
        return new Command(
            "VOLUME NODE",
            "Delete a node's copies of a volume that have diverged or were set aside",
            flags,
            ArgumentCount.Exactly(2),
            async call =>
            {
                await call.Session.Engine.DiscardVolumeCopiesAsync(
                    call.Arguments[0],
                    call.Arguments[1],
                    copy.Value,
                    force.Value,
                    call.Cancellation
                );
                await call.Session.Out.WriteLineAsync(call.Arguments[0]);
                return 0;
            }
        );
    }

    public static Command Policy() =>
        new(
            "[wait|failover]",
            "Show or set what a task does while the node with its data is away",
            new FlagSet(),
            ArgumentCount.Between(0, 1),
            async call =>
            {
                if (call.Arguments is [var policy])
                {
                    await call.Session.Engine.SetVolumePolicyAsync(new VolumePolicy(policy), call.Cancellation);
                }

                await call.Session.Out.WriteLineAsync((await call.Session.Engine.VolumePolicyAsync(call.Cancellation)).Policy);
                return 0;
            }
        );

    private static async Task<bool> IsLocalAsync(EngineClient engine, string volume, CancellationToken cancellation)
    {
        try
        {
            using var response = await engine.RequestAsync(HttpMethod.Get, $"/volumes/{ApiPath.Segment(volume)}", cancellation);
            return true;
        }
        catch (EngineClientException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.Forbidden)
        {
            return e.Status == HttpStatusCode.Forbidden;
        }
    }

    private static async Task<ClusterVolumeChange> PromoteAsync(Session session, string volume, CancellationToken cancellation)
    {
        var before = await session.Engine.ClusterVolumeAsync(volume, cancellation);
        var change = await session.Engine.PromoteVolumeStandbyAsync(volume, cancellation);
        if (before.TakenAt is { } taken)
        {
            await session.Out.WriteLineAsync(
                $"the standby of {before.Name} has every write from before {taken:u} ({Units.Age(taken, session.Time)})"
            );
        }

        return change;
    }
}
