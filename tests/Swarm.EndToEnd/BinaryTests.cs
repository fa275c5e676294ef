namespace Swarm.EndToEnd;

public sealed class BinaryTests
{
    /// <summary>Is not explicit. If all tests were, xUnit would take an IDE's "run all" for a selection, and run them.</summary>
    [Xunit.Fact]
    public async Task Binary_is_found_and_starts()
    {
        var result = await Shell.RunAsync(LabFixture.Binary, ["--version"]);
        Assert.True(result is { ExitCode: 0, Output.Length: > 0 }, result.ToString());
    }
}
