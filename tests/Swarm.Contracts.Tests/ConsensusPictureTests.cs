using Swarm.Api.Wire;

namespace Swarm.Contracts.Tests;

public sealed class ConsensusPictureTests
{
    private static readonly Dictionary<string, string> Voters = new()
    {
        ["A"] = "m1",
        ["B"] = "m2",
        ["C"] = "m3",
    };

    [Fact]
    public void Entry_that_only_a_deposed_leader_has_stays_in_the_picture()
    {
        var deposed = new ConsensusState
        {
            NodeID = "A",
            Voters = Voters,
            CommitIndex = 4,
            Entries = [new(4, 1, "old"), new(5, 1, "lost")],
        };
        var leader = new ConsensusState
        {
            NodeID = "B",
            Voters = Voters,
            CommitIndex = 9,
            Entries = [new(8, 2, "new"), new(9, 2, "newer")],
        };

        var picture = new ConsensusPicture([leader, deposed], entries: 2);

        Assert.Equal(
            ["5 1 m1 no lost", "8 2 m2 yes new", "9 2 m2 yes newer"],
            picture.Entries.Select(row => Text(picture.EntryColumns, row))
        );
        Assert.Equal("m3 no answer - - - - - -", Text(picture.ManagerColumns, picture.Managers[^1]));
    }

    [Fact]
    public void Entries_of_separate_clusters_stay_apart()
    {
        var one = new ConsensusState
        {
            NodeID = "A",
            Lineage = "a/0",
            Entries = [new(1, 1, "first")],
        };
        Assert.Equal(2, new ConsensusPicture([one, one with { NodeID = "B", Lineage = "b/0" }], entries: 2).Entries.Count);
    }

    [Fact]
    public void Manager_of_the_previous_release_shows_what_it_knows()
    {
        var old = new ConsensusState
        {
            NodeID = "A",
            Term = 3,
            LeaderID = "A",
            IsLeader = true,
            AppliedIndex = 7,
        };
        var picture = new ConsensusPicture([old, new() { NodeID = "B", Voters = Voters }], entries: 2);
        Assert.Equal("m1 leader 3 m1 - - 7 -", Text(picture.ManagerColumns, picture.Managers[0]));
    }

    private static string Text<T>(OverviewColumn<T>[] columns, T row) => string.Join(' ', columns.Select(column => column.Text(row)));
}
