using Swarm.Api.Client;

namespace Swarm.Chaos.Checkers;

/// <summary>
/// Checks that after recovery every service is reachable from every node in every way, and that the network tables of
/// all nodes match the store.
/// </summary>
public sealed class EverythingIsReached : IChecker
{
    public const string Property = "everything reaches everything in the end";

    public Finding Check(Evidence evidence) =>
        evidence.Networks?.Missing switch
        {
            null => Finding.Unknown(Property, "the final check could not run"),
            { Count: 0 } => Finding.Held(Property, "the tables of all nodes match the store"),
            var missing => Finding.Violated(Property, Plural.Of(missing.Count, "problem"), missing),
        };
}
