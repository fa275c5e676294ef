using Microsoft.AspNetCore.Http;
using Swarm.Api.Containers;
using Swarm.Images;

namespace Swarm.Api.Tests.Http;

public sealed class TerminalSizeTests
{
    [Theory]
    [InlineData("", "invalid syntax")]
    [InlineData("not-a-number", "invalid syntax")]
    [InlineData("-100", "value out of range")]
    [InlineData("4294967296", "value out of range")]
    public void Invalid_size_is_rejected_with_dockers_message(string text, string reason)
    {
        var context = new DefaultHttpContext { Request = { QueryString = QueryString.Create("h", text) } };
        var error = Assert.Throws<EngineException>(() => ContainerEndpoints.Size(context, "h"));
        Assert.Equal((400, $"invalid resize height \"{text}\": {reason}"), (error.Status, error.Message));
    }

    [Fact]
    public void Size_is_capped_at_the_limit_of_the_kernel() =>
        Assert.Equal(
            ushort.MaxValue,
            ContainerEndpoints.Size(new DefaultHttpContext { Request = { QueryString = QueryString.Create("w", "4294967295") } }, "w")
        );
}
