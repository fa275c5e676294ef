using Swarm.Rpc.Clients;
using Swarm.Rpc.Dispatch;
using Swarm.Security;

namespace Swarm.Rpc.Tests;

public sealed class PeerAddressBookTests : IAsyncLifetime
{
    private readonly TestCluster _cluster = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public void Addresses_survive_a_restart()
    {
        var folder = _cluster.Folder("n");
        var book = new PeerAddressBook(folder);
        book.Set("m1", "a:1");
        book.Set("m2", "b:1");
        book.Set("m1", "c:1");
        book.Remove("m2");
        Assert.Equal(new KeyValuePair<string, string>("m1", "c:1"), Assert.Single(new PeerAddressBook(folder).Addresses));
    }

    [Fact]
    public void Files_with_and_without_removals_can_be_loaded()
    {
        var folder = _cluster.Folder("n");
        folder.Write("managers", Convert.FromHexString("929192A26D31A3613A3107"));
        var book = new PeerAddressBook(folder);
        Assert.Equal(("a:1", false, false, true), (book.Find("m1"), book.IsRemoved("m3"), book.WasRemoved, book.HasMissed(8)));

        folder.Write("managers", Convert.FromHexString("969192A26D31A3613A310791A26D33C3C39192A26D3107"));
        book = new PeerAddressBook(folder);
        Assert.Equal(("m1", 7), (book.Survivors.Single().NodeId, book.Survivors.Single().Recoveries));
        Assert.Equal(("a:1", true, true, false), (book.Find("m1"), book.IsRemoved("m3"), book.WasRemoved, book.HasMissed(8)));
    }

    [Fact]
    public void Empty_list_does_not_remove_the_known_managers()
    {
        var book = _cluster.Book(("m1", "a:1"));
        book.TryFollow(0, []);
        book.TryFollow(0, default);
        Assert.Equal("a:1", book.Find("m1"));
        book.TryFollow(0, [new ManagerAddress { NodeId = "m2", Address = "b:1" }]);
        Assert.Null(book.Find("m1"));
        Assert.Equal("b:1", book.Find("m2"));
    }

    [Fact]
    public void Address_that_cannot_be_written_is_used_at_once_and_saved_later()
    {
        var path = Directory.CreateTempSubdirectory("book-").FullName;
        var refusals = 0;
        var book = new PeerAddressBook(new NodeDirectory(path)) { WriteFailed = _ => refusals++ };
        Directory.Delete(path);
        book.Set("m1", "a:1");
        Assert.Equal(("a:1", 1), (book.Find("m1"), refusals));
        Assert.ThrowsAny<IOException>(book.Save);
        var again = new NodeDirectory(path);
        book.Save();
        Assert.Equal("a:1", new PeerAddressBook(again).Find("m1"));
        Directory.Delete(path, recursive: true);
    }

    [Fact]
    public void Full_address_book_accepts_no_new_entries_but_still_updates_existing_ones()
    {
        var book = _cluster.Book();
        book.TryFollow(
            0,
            [.. Enumerable.Range(0, PeerAddressBook.MaxPeers).Select(i => new ManagerAddress { NodeId = $"m{i}", Address = "a:1" })]
        );
        book.Set("one-more", "a:1");
        book.Set("m7", "b:1");
        Assert.Equal(PeerAddressBook.MaxPeers, book.Addresses.Count);
        Assert.Equal("b:1", book.Find("m7"));
    }

    [Fact]
    public void Address_reported_by_a_peer_is_kept_until_the_store_has_a_new_one()
    {
        var book = _cluster.Book(("m1", "old:1"), ("m2", "old:2"));
        book.TryFollow(0, Both("old:1", "old:2"));
        book.SetReported("m1", "moved:1");
        book.Hint("m1", "stale:1");
        book.Hint("m2", "told:2");
        Assert.Equal(("moved:1", "told:2"), (book.Find("m1"), book.Find("m2")));
        book.TryFollow(0, Both("old:1", "old:2"));
        Assert.Equal("moved:1", book.Find("m1"));
        book.TryFollow(0, Both("newest:1", "old:2"));
        Assert.Equal("newest:1", book.Find("m1"));

        static System.Collections.Immutable.ImmutableArray<ManagerAddress> Both(string first, string second) =>
            [new() { NodeId = "m1", Address = first }, new() { NodeId = "m2", Address = second }];
    }

    [Fact]
    public void Address_reported_by_a_peer_before_the_first_list_is_kept()
    {
        var book = _cluster.Book();
        book.SetReported("m1", "moved:1");
        book.TryFollow(0, [new ManagerAddress { NodeId = "m1", Address = "old:1" }]);
        Assert.Equal("moved:1", book.Find("m1"));
    }

    [Fact]
    public void Node_that_claims_to_be_a_manager_is_unconfirmed_until_the_leader_lists_it()
    {
        var folder = _cluster.Folder("n");
        var book = new PeerAddressBook(folder);
        book.TryFollow(0, Only("m1", "a:1"));
        book.SetReported("demoted", "b:1");
        book.Hint("told", "c:1");
        Assert.Equal(("b:1", "c:1"), (book.Find("demoted"), book.Find("told")));
        Assert.Equal("m1", Assert.Single(book.Addresses).Key);
        Assert.Equal("m1", Assert.Single(new PeerAddressBook(folder).Addresses).Key);
        Assert.Equal(["demoted", "told"], book.Unconfirmed.Keys);

        book.TryFollow(0, [.. Only("m1", "a:1"), .. Only("told", "c:1")]);
        Assert.Equal(["m1", "told"], book.Addresses.Keys);
        Assert.Empty(book.Unconfirmed);
    }

    [Fact]
    public void Node_never_returns_to_managers_from_before_a_recovery()
    {
        var folder = _cluster.Folder("n");
        var book = new PeerAddressBook(folder);
        Assert.True(book.TryFollow(0, Only("m2", "old:1")));
        Assert.True(book.TryFollow(7, Only("m1", "new:1")));
        book = new PeerAddressBook(folder);
        Assert.False(book.TryFollow(0, Only("m2", "old:1")));
        Assert.Equal((7, "m1"), (book.Recoveries, Assert.Single(book.Addresses).Key));
        Assert.True(book.TryFollow(7, Only("m4", "next:1")));
    }

    private static System.Collections.Immutable.ImmutableArray<ManagerAddress> Only(string nodeId, string address) =>
        [new() { NodeId = nodeId, Address = address }];
}
