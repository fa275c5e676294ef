using System.Numerics;

namespace Swarm.Api.Client;

/// <summary>Writes a count with the form of its noun that fits.</summary>
public static class Plural
{
    /// <summary>Returns "1 node" or "2 nodes".</summary>
    public static string Of<T>(T count, string noun)
        where T : IBinaryInteger<T> => Of(count, noun, noun + "s");

    /// <summary>Returns "1 write is" or "2 writes are".</summary>
    public static string Of<T>(T count, string one, string several)
        where T : IBinaryInteger<T> => $"{count} {(count == T.One ? one : several)}";
}
