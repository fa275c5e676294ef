namespace Swarm.Model.Tests;

public sealed class UpdateDeadlineTests
{
    [Theory]
    [InlineData(null, 960)]
    [InlineData("", 960)]
    [InlineData("soon", 960)]
    [InlineData("1m30s", 90)]
    [InlineData("1d", 86_400)]
    public void Label_replaces_the_default_and_the_start_period(string? label, int seconds) =>
        Assert.Equal(TimeSpan.FromSeconds(seconds), UpdateDeadline.Of(label, startPeriod: TimeSpan.FromMinutes(1)));
}
