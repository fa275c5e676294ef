namespace Swarm.Lab.Tests;

public sealed class LabNameTests
{
    [Theory]
    [InlineData("demo")]
    [InlineData("a")]
    [InlineData("lab-2")]
    public void Plain_name_is_accepted(string name) => Assert.Equal(name, LabName.Lab(name));

    [Theory]
    [InlineData("")]
    [InlineData("Demo")]
    [InlineData("2lab")]
    [InlineData("../etc")]
    [InlineData("a b")]
    [InlineData("a-name-that-is-much-too-long")]
    public void Invalid_name_is_rejected(string name) => Assert.Throws<LabException>(() => LabName.Lab(name));

    [Fact]
    public void Longest_names_fit_into_a_socket_path()
    {
        const int socketPathBytes = 108;
        var paths = LabHost
            .Default(TimeProvider.System)
            .Paths(new string('a', LabName.MaxLabLength), new string('b', LabName.MaxNodeLength));
        Assert.True(paths.Socket.Length < socketPathBytes);
    }

    [Fact]
    public void Name_that_ends_in_a_line_feed_is_refused() => Assert.Throws<LabException>(() => LabName.Lab("try\n"));
}
