using Swarm.Lab.Processes;

namespace Swarm.Lab.Tests.Processes;

public sealed class DetachedProcessTests
{
    /// <summary>unshare(1) does this if user namespaces are forbidden.</summary>
    [Fact]
    public async Task Start_fails_when_the_process_exits_although_its_child_keeps_the_pipe()
    {
        var log = Path.GetTempFileName();
        try
        {
            var start = Task.Run(() => DetachedProcess.StartReady(["/bin/sh", "-c", "sleep 60 & echo refused $((6 * 7))"], log, []));
            var failure = await Assert.ThrowsAsync<LabException>(() => start.WaitAsync(TimeSpan.FromSeconds(30)));
            Assert.Contains("did not start (refused 42)", failure.Message, StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(log);
        }
    }
}
