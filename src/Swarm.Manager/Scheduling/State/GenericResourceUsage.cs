using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.State;

/// <summary>The generic resources of a node that are in use: amounts of discrete resources, and names of named ones.</summary>
/// <param name="Held">A name occurs twice while a successor waits for it.</param>
internal readonly record struct GenericResourceUsage(Counts<(string Kind, string? Name)> Held)
{
    internal GenericResourceUsage Plus(ImmutableArray<GenericResource> resources, int times)
    {
        var held = Held;
        foreach (var resource in resources)
        {
            held = held.Plus((resource.Kind, resource.NamedValue), resource.NamedValue is null ? times * resource.Value : times);
        }

        return new(held);
    }

    /// <summary>
    /// Returns the part of the node's <paramref name="capacity"/> that a task reserving <paramref name="wanted"/> would
    /// get, or <c>null</c> if not enough is free.
    /// </summary>
    internal ImmutableArray<GenericResource>? Choose(ImmutableArray<GenericResource> wanted, ImmutableArray<GenericResource> capacity)
    {
        var (chosen, held) = (ImmutableArray.CreateBuilder<GenericResource>(), Held);
        foreach (var kind in wanted.GroupBy(one => one.Kind, StringComparer.Ordinal))
        {
            var amount = kind.Sum(one => one.NamedValue is null ? one.Value : 1);
            var has = capacity.Where(one => one.Kind == kind.Key).ToList();
            var free = has.Where(one => one.NamedValue is { } name && held[(one.Kind, name)] == 0).ToList();
            if (free.Count >= amount)
            {
                chosen.AddRange(free.Take((int)amount));
            }
            else if (has.Where(one => one.NamedValue is null).Sum(one => one.Value) - held[(kind.Key, null)] >= amount)
            {
                chosen.Add(new GenericResource { Kind = kind.Key, Value = amount });
            }
            else
            {
                return null;
            }
        }

        return chosen.ToImmutable();
    }
}
