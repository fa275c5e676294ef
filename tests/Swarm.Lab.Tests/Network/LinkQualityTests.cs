using Swarm.Lab.Network;

namespace Swarm.Lab.Tests.Network;

public sealed class LinkQualityTests
{
    [Theory]
    [InlineData("40ms", 40)]
    [InlineData("0.5ms", 0.5)]
    [InlineData("1.5s", 1500)]
    [InlineData(".5s", 500)]
    [InlineData("1s500us", 1000.5)]
    [InlineData("0", 0)]
    public void Time_is_parsed_with_its_unit(string text, double milliseconds) =>
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), LinkQuality.ParseTime(text));

    [Theory]
    [InlineData("40")]
    [InlineData("-1ms")]
    [InlineData("ms")]
    [InlineData("")]
    [InlineData("99999999999999999999s")]
    public void Invalid_time_is_rejected(string text) =>
        Assert.Equal($"invalid time '{text}': use 40ms or 0.5s", Assert.Throws<LabException>(() => LinkQuality.ParseTime(text)).Message);

    [Theory]
    [InlineData("20mbit", 20_000_000)]
    [InlineData("500kbit", 500_000)]
    [InlineData("1.5gbit", 1_500_000_000)]
    [InlineData("0", 0)]
    public void Rate_is_parsed_with_its_unit(string text, long rate) => Assert.Equal(rate, LinkQuality.ParseRate(text));

    [Theory]
    [InlineData("20")]
    [InlineData("mbit")]
    [InlineData("-1mbit")]
    [InlineData("20MB")]
    public void Invalid_rate_is_rejected(string text) => Assert.Throws<LabException>(() => LinkQuality.ParseRate(text));

    [Fact]
    public void Values_out_of_range_are_rejected()
    {
        var delay = TimeSpan.FromMilliseconds(10);
        Rejects("invalid delay of 11000 ms: must be 0 to 10000 ms", new LinkQuality { Delay = TimeSpan.FromSeconds(11) });
        Rejects("invalid jitter of 20 ms: must be 0 to the delay (10 ms)", new LinkQuality { Delay = delay, Jitter = 2 * delay });
        Rejects("invalid packet loss 2: must be 0 (none) to 1 (all), or a percentage such as 2%", new LinkQuality { Loss = 2 });
        Rejects("packets change their order only with jitter: add --jitter", new LinkQuality { Delay = delay, Reorder = true });
        Rejects("invalid rate of 10 bit/s: must be 1kbit to 100gbit, or 0 for no limit", new LinkQuality { Rate = 10 });

        static void Rejects(string message, LinkQuality quality) =>
            Assert.Equal(message, Assert.Throws<LabException>(() => quality.Checked()).Message);
    }

    [Fact]
    public void Text_names_only_what_is_wrong_with_the_link()
    {
        Assert.Equal("", default(LinkQuality).ToString());
        Assert.Equal(
            "delay 40 ms, jitter 0.5 ms, loss 2%, rate 20 Mbit/s",
            new LinkQuality
            {
                Delay = TimeSpan.FromMilliseconds(40),
                Jitter = TimeSpan.FromMilliseconds(0.5),
                Loss = 0.02,
                Rate = 20_000_000,
            }.ToString()
        );
    }
}
