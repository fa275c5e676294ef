namespace Swarm.Model.Tests;

public sealed class DurationTextTests
{
    [Theory]
    [InlineData("0", DurationUnits.Go, 0)]
    [InlineData("1.5ms2us3ns", DurationUnits.Go, 1_502_003)]
    [InlineData("1d1h1m1s", DurationUnits.SecondsToDays, 90_061_000_000_000)]
    public void Parts_are_added(string text, DurationUnits units, long nanoseconds) =>
        Assert.Equal(nanoseconds, DurationText.Nanoseconds(text, units));

    [Theory]
    [InlineData("", DurationUnits.Go, "invalid duration")]
    [InlineData("-1s", DurationUnits.Go, "invalid duration")]
    [InlineData("1m30", DurationUnits.Go, "missing unit in duration")]
    [InlineData("1d", DurationUnits.Go, "unknown unit \"d\" in duration")]
    [InlineData("0", DurationUnits.SecondsToDays, "missing unit in duration")]
    [InlineData("1.5h", DurationUnits.SecondsToDays, "invalid duration")]
    [InlineData("5ms", DurationUnits.SecondsToDays, "unknown unit \"ms\" in duration")]
    public void Other_texts_are_refused(string text, DurationUnits units, string expected) =>
        Assert.Equal((null, expected), (DurationText.Nanoseconds(text, units, out var refusal), refusal));

    [Fact]
    public void Huge_number_does_not_overflow() =>
        Assert.True(DurationText.Nanoseconds(new string('9', 28) + "d", DurationUnits.SecondsToDays) > long.MaxValue);
}
