using static Swarm.Model.SourceKind;
using SourceKind = Swarm.Model.SourceKind;

namespace Swarm.Compose.Mounts;

/// <summary>What a deployment does with the client's files for a volume.</summary>
internal enum Delivery
{
    Keep,
    Stream,
    Send,

    /// <summary>Sends them, unless the volume has a file that the client lacks.</summary>
    Update,
    Missing,
    Conflict,
    Unknown,
}

internal sealed record Rule<T>(string Name, Func<ProjectSource, bool> Applies, Func<ProjectSource, T> Result)
{
    internal Rule(string name, Func<ProjectSource, bool> applies, T result)
        : this(name, applies, _ => result) { }
}

/// <summary>In each table, the first rule that applies decides. docs/architecture/mounts.md and MountPlanTests repeat the rows.</summary>
internal static class MountRules
{
    internal static readonly Rule<SourceKind>[] Kinds =
    [
        new("declared", it => it.Declared is not null, it => it.Declared!.Value),
        new("made read-only", it => it is { Former.Kind: Undeclared, WasWritable: true, IsWritable: false }, Files),
        new("recorded", it => it.Former is not null && !it.IsMadeWritable, it => it.Former!.Kind),
        new("absolute", it => it is { Former: null, IsRelative: false, IsOnlyOnClient: false }, Node),
        new("on all nodes", it => it.IsNew && it.IsFolderOnAllNodes && (!it.Here.HasContent || it.HasSeveralWriters), Node),
        new("inside a path", it => it is { IsNew: true, IsInPathOfNodes: true, IsOnlyOnClient: false }, Node),
        new("empty", it => !it.Here.HasContent && (it.IsWritable || it.Candidates.Own!.MayBeWritten), Data),
        new("inside a volume", it => it is { KeepsWrites: false, Candidates.AsFiles: not null }, Undeclared),
        new("read-only", it => !it.KeepsWrites, Files),
        new("earlier data", it => it.Candidates.Own!.HasUnknownOrigin, Data),
        new("writable", _ => true, Undeclared),
    ];

    internal static readonly Rule<Home>[] Homes =
    [
        new("path", it => it.Kind == Node, it => it.Former?.Home as OnNode ?? new OnNode(it.Path.Full)),
        new("copies", it => it.Kind == Files, new InCopy()),
        new("former copies", it => it.Kind == Undeclared && it.HadCopies && (it.HasReplicas || !it.HadReplicas), new InCopy()),
        new("replicas", it => it is { Kind: Undeclared, HasReplicas: true, IsPerNode: false, Volume.MayBeWritten: false }, new InCopy()),
        new("former volume", it => it.RecordedVolume is not null, it => it.Volume.Home),
        new("outer volume", it => it.Outer is not null, it => it.Volume.Home),
        new("own volume", _ => true, it => it.Volume.Home),
    ];

    internal static readonly Rule<Delivery>[] Deliveries =
    [
        new("no files", it => it.IsVacant && !it.Here.Exists, Delivery.Keep),
        new("new data", it => it.GetsStream && it.IsVacant && it.BringsData, Delivery.Stream),
        new("outdated files", it => it.GetsStream && it.Here.Exists && it.HasOutdatedVolume, Delivery.Stream),
        new("new volume", it => it.IsVacant && !it.GetsStream, Delivery.Send),
        new("existing data", it => it.Kind == Data, Delivery.Keep),
        new("missing", it => !it.Here.Exists, Delivery.Missing),
        new("unwritten", it => it.Volume.Content is { IsWritten: false }, Delivery.Update),
        new("unchanged", it => it.IsUnchanged.Value, Delivery.Keep),
        new("written", it => it.Volume.HasData, Delivery.Conflict),
        new("silent node", _ => true, Delivery.Unknown),
    ];

    /// <summary>Returns the result of the first rule that applies, and the source with the name of that rule.</summary>
    internal static (T Result, ProjectSource Source) Apply<T>(Rule<T>[] rules, ProjectSource source)
    {
        var rule = rules.First(rule => rule.Applies(source));
        return (rule.Result(source), source with { Reasons = [.. source.Reasons, rule.Name] });
    }
}
