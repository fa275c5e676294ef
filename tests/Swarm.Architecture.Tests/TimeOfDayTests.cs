namespace Swarm.Architecture.Tests;

/// <summary>
/// Lists the files that may read the time of day. An order or a deadline needs <c>StoreView.Now</c> instead, and a duration
/// <c>TimeProvider.GetTimestamp</c> (docs/architecture/store.md).
/// </summary>
public sealed class TimeOfDayTests
{
    [Fact]
    public void Only_the_listed_files_read_the_time_of_day_and_as_often_as_listed()
    {
        var listed = File.ReadLines($"{Repository.Root}/tests/Swarm.Architecture.Tests/time-of-day.txt")
            .Where(line => line is [not '#', ..])
            .ToHashSet();
        var found =
            from file in Repository.Files("*.cs")
            let path = Path.GetRelativePath($"{Repository.Root}/src", file)
            where !path.StartsWith('.')
            let readings = File.ReadAllText(file).Split(["GetUtcNow", "GetLocalNow"], StringSplitOptions.None).Length - 1
            where readings > 0
            select $"{path} {readings}";

        listed.SymmetricExceptWith(found);
        Assert.True(listed.Count == 0, $"time-of-day.txt and the sources differ in:\n{string.Join('\n', listed.Order())}");
    }
}
