namespace Swarm.Networking.Nftables;

/// <summary>Kind of value that the elements of a set have.</summary>
public enum SetValue
{
    /// <summary>Nothing: it is a plain set.</summary>
    None,

    /// <summary>A chain.</summary>
    Verdict,

    /// <summary>A value, such as an address.</summary>
    Bytes,
}

/// <summary>
/// The types and sizes of a set's elements. The types are nft's own (datatype.h). The kernel only stores them for nft
/// to list the set.
/// </summary>
public readonly record struct SetShape(int KeyType, int KeyBytes, SetValue Value = SetValue.None, int ValueType = 0, int ValueBytes = 0)
{
    public const int Integer = 4,
        Address = 7,
        Address6 = 8,
        LinkAddress = 9,
        Protocol = 12,
        Port = 13,
        Mark = 19,
        Priority = 23,
        VerdictType = unchecked((int)0xffffff00);

    /// <summary>Combines the types of a key with two parts. Each has six bits.</summary>
    public static int Pair(int first, int second) => (first << 6) | second;
}

/// <summary>An element of a set or map.</summary>
/// <param name="Chain">In a map to chains, the chain.</param>
public readonly record struct SetElement(byte[] Key, byte[]? Value = null, string? Chain = null);
