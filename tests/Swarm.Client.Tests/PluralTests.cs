using Swarm.Api.Client;

namespace Swarm.Client.Tests;

public sealed class PluralTests
{
    [Theory]
    [InlineData(0, "0 workers", "0 writes are")]
    [InlineData(1, "1 worker", "1 write is")]
    [InlineData(2, "2 workers", "2 writes are")]
    public void Only_one_takes_the_singular(int count, string noun, string phrase)
    {
        Assert.Equal(noun, Plural.Of(count, "worker"));
        Assert.Equal(phrase, Plural.Of(count, "write is", "writes are"));
    }
}
