using System.Diagnostics;
using System.Text;

namespace Swarm.Linux.Tests;

public sealed class ProgramCallTests
{
    private static readonly string LargerThanPipe = new('x', 1 << 20);
    private readonly CancellationToken _cancellation = TestContext.Current.CancellationToken;

    [Fact]
    public void Full_pipes_block_nothing() =>
        Assert.Equal(
            new ProgramResult(0, LargerThanPipe, LargerThanPipe),
            new ProgramCall("tee", "/dev/stderr") { Input = LargerThanPipe }.Run(_cancellation)
        );

    [Fact]
    public void Program_that_leaves_its_input_unread_says_why() =>
        Assert.Equal(
            "no more",
            new ProgramCall("sh", "-c", "printf 'no\\nmore\\n' >&2; exit 3") { Input = LargerThanPipe }
                .Run(_cancellation)
                .Failure
        );

    [Theory]
    [InlineData(0, "failed")]
    [InlineData(5, "..failed")]
    [InlineData(8190, "..failed")]
    public async Task Long_output_keeps_its_end(int dots, string expected)
    {
        using var output = new StreamReader(new MemoryStream(Encoding.ASCII.GetBytes(new string('.', dots) + "failed")));
        Assert.Equal(expected, await ProgramCall.ReadEndAsync(output, maxLength: 8, _cancellation));
    }

    [Fact]
    public async Task Child_that_keeps_a_discarded_error_stream_delays_nothing()
    {
        var call = new ProgramCall("sh", "-c", "sleep 1000 >/dev/null & echo $!") { Errors = ErrorOutput.Discarded };
        using var child = Process.GetProcessById(int.Parse((await call.RunAsync(_cancellation)).Output));

        Assert.False(child.HasExited);
        child.Kill();
    }

    [Fact]
    public async Task Cancellation_kills_the_program()
    {
        using var stop = new CancellationTokenSource();
        var pid = 0;
        var call = new ProgramCall("sleep", "1000") { Input = LargerThanPipe, Start = Start };
        var running = call.RunAsync(stop.Token);
        using var process = Process.GetProcessById(pid);

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        Assert.True(process.WaitForExit(TimeSpan.FromSeconds(30)));

        Process Start(ProcessStartInfo info)
        {
            var started = Process.Start(info)!;
            pid = started.Id;
            return started;
        }
    }
}
