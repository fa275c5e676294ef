using Swarm.Chaos.Stacks;
using Swarm.Lab.Containers;

namespace Swarm.Chaos.Faults;

/// <summary>Gives plain HTTP requests to the container a chosen status, or a response that ends early.</summary>
public sealed class TaskHttpFault : TaskFault
{
    public const string Name = "http";

    public override string Kind => Name;
    public override FaultOptions Options => FaultOptions.Http | FaultOptions.Ratio | FaultOptions.To;
    internal override bool AddsUp => true;

    protected override string Describe(FaultSpec spec) =>
        $"gave {spec.Answer} to {spec.Ratio * 100:0.##} % of the requests{(spec.To is null ? "" : " from " + spec.To)}";

    protected override async Task<Func<CancellationToken, Task>> ChangeAsync(
        ContainerAccess container,
        FaultSpec spec,
        CancellationToken cancellation
    )
    {
        List<string> callers = [.. Target.Names(spec.To).SelectMany(container.AddressesOf)];
        var http = await ContainerHttp.StartAsync(
            await container.ProcessAsync(cancellation),
            spec.Answer!,
            spec.Ratio,
            callers,
            cancellation
        );
        return async _ =>
        {
            await using (http)
            {
                (var answers, container.UntouchedPorts) = http.Count();
                container.Unfelt = answers == 0 ? "it matched no request" : null;
            }
        };
    }
}
