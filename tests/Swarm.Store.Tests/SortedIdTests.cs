namespace Swarm.Store.Tests;

public sealed class SortedIdTests
{
    [Fact]
    public void Ids_have_the_ordinal_order_in_which_snapshots_list_them()
    {
        string[] ids = ["", "\0", "a", "a\0", "a\0b", "B", "ab", "abcd", "abcd\0", "abcda", "abcdb", "abce", "\u8000", "\uffff", "a\uffff"];

        Assert.All(from one in ids from other in ids select (one, other), pair =>
            Assert.Equal(Math.Sign(string.CompareOrdinal(pair.one, pair.other)), Math.Sign(SortedId.Order.Compare(pair.one, pair.other)))
        );
    }
}
