using Swarm.Model;

namespace Swarm.Store.Tests;

public sealed class TableIndexTests
{
    private static readonly TableIndex<SwarmTask> ByWord = new(task => task.Name.Split(' '));
    private static readonly string[] Words = ["a", "b", "c"];

    [Fact]
    public void An_index_equals_a_scan_in_new_old_and_abandoned_versions()
    {
        var random = new Random(1);
        List<Table<SwarmTask>> versions = [Table<SwarmTask>.Empty];
        for (var step = 0; step < 4 * TableHistory.Length; step++)
        {
            var from = versions[random.Next(100) == 0 ? Math.Max(0, step - 20) : step];
            var id = $"{random.Next(30)}";
            versions.Add(random.Next(4) == 0 ? from.Remove(id) : With(from, id, string.Join(' ', random.GetItems(Words, random.Next(3)))));
            if (random.Next(20) == 0)
            {
                var (newest, any) = (versions[^1], versions[random.Next(versions.Count)]);
                AssertEqualsScan(newest);
                AssertEqualsScan(any);
                var different = newest.Concat(any).Select(task => task.Id).Where(one => !ReferenceEquals(newest.Find(one), any.Find(one)));
                Assert.Empty(different.Except(newest.ChangedSince(any)));
            }
        }
    }

    [Fact]
    public void The_version_changes_with_a_member_and_with_no_other_record()
    {
        var table = With(Table<SwarmTask>.Empty, "member", "a");
        var version = table.In(ByWord).Version;

        Assert.Same(version, With(table, "other", "").In(ByWord).Version);
        Assert.NotSame(version, With(table, "member", "a").In(ByWord).Version);
    }

    [Fact]
    public void A_table_forgets_its_oldest_writes()
    {
        var first = With(Table<SwarmTask>.Empty, "1", "");

        var last = Enumerable.Range(0, 2 * TableHistory.Length).Aggregate(first, (table, _) => With(table, "1", ""));

        Assert.Null(TableHistory.Between(first.History, last.History));
    }

    private static void AssertEqualsScan(Table<SwarmTask> table)
    {
        Assert.Equal(table.Where(task => task.Name.Length > 0), table.In(ByWord));
        Assert.All(Words, word => Assert.Equal(table.Where(task => task.Name.Split(' ').Contains(word)), table.In(ByWord)[word]));
    }

    private static Table<SwarmTask> With(Table<SwarmTask> table, string id, string words) =>
        table.Set(new(new SwarmTask { Id = id, Name = words }, Name: null, Body: null));
}
