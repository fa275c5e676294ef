using Microsoft.Extensions.Time.Testing;
using Swarm.Daemon.Networks;
using Swarm.Rpc;
using Swarm.Rpc.Dispatch;

namespace Swarm.Daemon.Tests;

public sealed class AttachmentSetupTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task Attachment_that_a_new_session_deleted_is_replaced()
    {
        var setup = new AttachmentSetup(
            _ => Task.FromResult(new AttachNetworkResponse { TaskId = "second" }),
            (attached, token) => attached.TaskId == "second" ? Task.CompletedTask : Task.Delay(Timeout.Infinite, token),
            _time
        );
        Assert.Equal("second", await ReadyAsync(setup));
    }

    [Fact]
    public async Task Slow_setup_completes_without_a_leader()
    {
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var setup = new AttachmentSetup(
            _ =>
            {
                asked.SetResult();
                throw new RpcFault(RpcStatus.Unavailable, "no leader");
            },
            (_, token) => asked.Task.WaitAsync(token),
            _time
        );
        Assert.Equal("first", await ReadyAsync(setup));
    }

    [Fact]
    public void Sessions_report_an_attachment_during_its_setup_and_not_after_its_failure()
    {
        var folder = Directory.CreateTempSubdirectory("swarm-attachments-");
        var attachments = new LocalAttachments(folder.FullName);
        folder.Delete();
        using (var pending = attachments.Begin())
        {
            pending.Set(new ContainerAttachment { TaskId = "first" });
            Assert.Equal("first", Assert.Single(attachments.Reported).TaskId);
        }

        Assert.Empty(attachments.Reported);
    }

    private async Task<string> ReadyAsync(AttachmentSetup setup)
    {
        var waiting = setup.WaitAsync(new AttachNetworkResponse { TaskId = "first" }, CancellationToken.None);
        _time.Advance(TimeSpan.FromSeconds(1));
        return (await waiting.WaitAsync(TimeSpan.FromSeconds(30))).TaskId;
    }
}
