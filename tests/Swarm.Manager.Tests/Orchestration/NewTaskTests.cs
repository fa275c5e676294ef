using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using TaskFactory = Swarm.Manager.Orchestration.Slots.TaskFactory;

namespace Swarm.Manager.Tests.Orchestration;

/// <summary>What a new task takes from its service, and what from the task whose revision it keeps.</summary>
public sealed class NewTaskTests
{
    private readonly TaskFactory _factory = new(new Random(1));

    [Theory]
    [InlineData(ServiceMode.Replicated, 3, "", "web.3.")]
    [InlineData(ServiceMode.Global, 0, "node", "web.node.")]
    public void A_task_is_named_after_its_slot_or_node(ServiceMode mode, ulong slot, string node, string prefix)
    {
        var spec = new ServiceSpec
        {
            Mode = mode,
            Annotations = new() { Name = "web" },
        };
        var task = _factory.New(new() { Spec = spec }, new(slot, node), TaskState.Running, default);
        Assert.Equal(prefix + task.Id, task.Name);
    }

    [Fact]
    public void A_task_of_an_earlier_revision_keeps_its_labels_and_host_ports()
    {
        var model = new SwarmTask
        {
            ServiceLabels = new Annotations().Labels.Add("version", "1"),
            Status = new() { HostPorts = [new() { TargetPort = 80, PublishMode = PublishMode.Host }] },
        };
        var task = _factory.New(new(), new(1, ""), TaskState.Running, default, model);
        Assert.Equal(model.ServiceLabels, task.ServiceLabels);
        Assert.Equal(model.Status.HostPorts.Single(), Assert.Single(task.Status.HostPorts));
    }

    [Fact]
    public void The_networks_of_a_service_apply_unless_its_template_has_some()
    {
        var spec = new ServiceSpec { Networks = [new() { Target = "outer" }] };
        Assert.Equal("outer", TaskFactory.SpecOf(spec).Networks.Single().Target);
        Assert.Equal(
            "inner",
            TaskFactory.SpecOf(spec with { Task = new() { Networks = [new() { Target = "inner" }] } }).Networks[0].Target
        );
    }

    [Theory]
    [InlineData(TaskState.New, false)]
    [InlineData(TaskState.Pending, true)]
    public void A_task_must_be_replaced_for_a_new_host_port_once_it_has_been_given_its_ports(TaskState state, bool isReplaced)
    {
        var spec = new ServiceSpec { Endpoint = new() { Ports = [new() { TargetPort = 80, PublishMode = PublishMode.Host }] } };
        var drift = new SpecDrift(view: null, new() { Spec = spec, SpecVersion = 1 });
        Assert.Equal(isReplaced, drift.HasDrifted(new() { Status = new() { State = state } }));
    }
}
