namespace Swarm.Store;

/// <summary>
/// An ID as the key of a sorted table, in ordinal order. It carries its first characters, so that a search seldom reads the strings that it
/// passes. Each of those reads would miss the processor's cache in a large table.
/// </summary>
internal readonly struct SortedId
{
    internal static readonly IComparer<SortedId> Order = new Ordinal();

    private const int HeadLength = sizeof(ulong) / sizeof(char);

    private readonly ulong _head;

    private SortedId(string id)
    {
        Text = id;
        for (var i = 0; i < HeadLength; i++)
        {
            _head = (_head << 16) | (i < id.Length ? id[i] : 0UL);
        }
    }

    internal string Text { get; }

    public static implicit operator SortedId(string id) => new(id);

    private sealed class Ordinal : IComparer<SortedId>
    {
        public int Compare(SortedId one, SortedId other) =>
            one._head == other._head ? string.CompareOrdinal(one.Text, other.Text) : one._head.CompareTo(other._head);
    }
}
