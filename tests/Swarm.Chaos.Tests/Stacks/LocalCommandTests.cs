using System.Text;
using Swarm.Chaos.Stacks;

namespace Swarm.Chaos.Tests.Stacks;

public sealed class LocalCommandTests
{
    [Theory]
    [InlineData(0, "failed")]
    [InlineData(5, "..failed")]
    [InlineData(8190, "..failed")]
    public async Task Long_output_keeps_its_end(int dots, string expected)
    {
        using var output = new StreamReader(new MemoryStream(Encoding.ASCII.GetBytes(new string('.', dots) + "failed")));
        Assert.Equal(expected, await LocalCommand.ReadAsync(output, maxLength: 8, default));
    }
}
