using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Dispatch;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Dispatch;
using Swarm.Store;
using Swarm.Testing;
using TaskStatus = Swarm.Model.TaskStatus;

namespace Swarm.Manager.Tests.Dispatch;

public sealed class ContainerAttachmentsTests
{
    private static readonly CancellationToken None = CancellationToken.None;
    private static readonly string Id = Ids.New(new Random(7));
    private readonly FakeTimeProvider _time = new();
    private readonly MemoryStore _store;
    private readonly ContainerAttachments _attachments;
    private readonly NetworkTables _tables;

    public ContainerAttachmentsTests()
    {
        _store = new MemoryStore(_time);
        _attachments = new ContainerAttachments(_store, new Random(1), _time, NullLogger.Instance);
        _tables = new NetworkTables(_store);
        Write(
            new StoreTransaction()
                .Create(
                    new Network
                    {
                        Id = "net",
                        Annotations = new Annotations { Name = "front" },
                        Attachable = true,
                        Pools = [new NetworkPool { Subnet = "10.1.0.0/24" }],
                    }
                )
                .Create(new Node { Id = "n1" })
                .Create(new Node { Id = "n2" })
                .Create(
                    new SwarmTask
                    {
                        Id = Id,
                        NodeId = "n1",
                        Spec = new TaskSpec
                        {
                            Attached = new AttachedContainer { ContainerId = "c1" },
                            Networks = [new NetworkAttachmentConfig { Target = "net", Aliases = ["old", "c1"] }],
                        },
                        DesiredState = TaskState.Running,
                        Status = new TaskStatus { State = TaskState.Running },
                        Networks =
                        [
                            new NetworkAttachment
                            {
                                NetworkId = "net",
                                Addresses = ["10.1.0.3/24"],
                                Aliases = ["old", "c1"],
                            },
                        ],
                    }
                )
        );
    }

    private string Names => string.Join(' ', _tables.Take().ByNetwork["net"].Endpoints[Id].Names);

    [Fact]
    public async Task Request_with_a_task_id_renames_its_attachment()
    {
        var answer = await _attachments.AttachAsync("n1", Request("new", Id), None);
        Assert.Equal(
            (Id, "new c1", "10.1.0.3/24"),
            (answer.TaskId, string.Join(' ', answer.Attachment.Aliases), answer.Attachment.Addresses.Single())
        );
        Assert.Equal("new c1", Names);
        Assert.Equal("new c1", string.Join(' ', _store.View.Tasks.Find(Id)!.Spec.Networks.Single().Aliases));
        var index = _store.View.Index;
        await _attachments.AttachAsync("n1", Request("new", Id), None);
        Assert.Equal(index, _store.View.Index);
    }

    /// <summary>A delayed request from before the attachment was created changes nothing.</summary>
    [Fact]
    public async Task Repeated_request_returns_the_existing_attachment()
    {
        Assert.Equal(Id, (await _attachments.AttachAsync("n1", Request("new", ""), None)).TaskId);
        Assert.Equal("old c1", Names);
    }

    [Fact]
    public async Task Repeated_request_waits_for_the_attachment_that_the_first_one_created()
    {
        var request = Request("new", "") with { ContainerId = "c2" };
        using var lost = new CancellationTokenSource();
        var first = _attachments.AttachAsync("n1", request, lost.Token);
        var pending = Assert.Single(_store.View.Tasks, task => task.Spec.Attached!.ContainerId == "c2");
        await lost.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);

        var second = _attachments.AttachAsync("n1", request, None);
        Write(
            new StoreTransaction().Update(
                pending with
                {
                    Status = new TaskStatus { State = TaskState.Running },
                    Networks = [new NetworkAttachment()],
                }
            )
        );

        Assert.Equal(pending.Id, (await second).TaskId);
        Assert.Single(_store.View.Tasks, task => task.Spec.Attached!.ContainerId == "c2");
    }

    [Theory]
    [InlineData("n1", "another")]
    [InlineData("n2", null)]
    public async Task Attachment_of_another_node_or_container_is_not_renamed(string node, string? taskId)
    {
        var request = Request("new", taskId ?? Id) with { ContainerId = taskId is null ? "c1" : "c2" };
        Assert.Equal(RpcStatus.NotFound, (await Assert.ThrowsAsync<RpcFault>(() => _attachments.AttachAsync(node, request, None))).Status);
        Assert.Equal("old c1", Names);
    }

    [Fact]
    public async Task Session_updates_the_names_of_a_nodes_attachments()
    {
        var attachment = new ContainerAttachment
        {
            TaskId = Id,
            ContainerId = "c1",
            NetworkId = "net",
            Addresses = ["10.1.0.3/24"],
            Names = ["new", "c1"],
        };
        await _attachments.ReplaceAsync("n2", [attachment], None);
        Assert.Equal("old c1", Names);
        await _attachments.ReplaceAsync("n1", [attachment], None);
        Assert.Equal("new c1", Names);
        var index = _store.View.Index;
        await _attachments.ReplaceAsync("n1", [attachment], None);
        Assert.Equal(index, _store.View.Index);
    }

    [Fact]
    public async Task Prefix_of_two_networks_is_refused()
    {
        Write(
            new StoreTransaction().Create(
                new Network
                {
                    Id = "next",
                    Annotations = new() { Name = "back" },
                }
            )
        );
        var fault = await Assert.ThrowsAsync<RpcFault>(() => _attachments.FindAsync("ne", None));
        Assert.Equal((RpcStatus.InvalidArgument, "network ne is ambiguous (2 matches found)"), (fault.Status, fault.Message));
    }

    [Fact]
    public async Task Attachment_that_gets_no_address_in_time_may_be_asked_for_again()
    {
        var attaching = _attachments.AttachAsync("n2", Request("new", "") with { ContainerId = "c2" }, None);
        await Eventually.HoldsAsync("the request ends", () => attaching.IsCompleted, () => _time.Advance(TimeSpan.FromSeconds(5)));
        Assert.Equal(RpcStatus.Unavailable, (await Assert.ThrowsAsync<RpcFault>(() => attaching)).Status);
    }

    private static AttachNetworkRequest Request(string name, string taskId) =>
        new()
        {
            ContainerId = "c1",
            Network = "net",
            Names = [name, "c1"],
            TaskId = taskId,
        };

    private void Write(StoreTransaction transaction) => Assert.True(_store.CommitAsync(transaction, None).Result.IsCommitted);
}
