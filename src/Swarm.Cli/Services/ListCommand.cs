using Swarm.Api.Wire;
using Swarm.Cli.Output;

namespace Swarm.Cli.Services;

/// <summary>`docker service ls`, and the services of a stack.</summary>
internal static class ListCommand
{
    public static Command Create() => Build("", "List services", ArgumentCount.None, _ => [], _ => null);

    /// <param name="usage">The arguments in the help.</param>
    /// <param name="filters">What the arguments select.</param>
    /// <param name="missing">Returns the error for an empty result, or `null` to print an empty table.</param>
    public static Command Build(
        string usage,
        string summary,
        ArgumentCount count,
        Func<IReadOnlyList<string>, KeyValuePair<string, string>[]> filters,
        Func<IReadOnlyList<string>, string?> missing
    )
    {
        var flags = new FlagSet();
        var list = new ListFlags(flags, "servicesFormat");
        return new Command(usage, summary, flags, count, async call =>
        {
            var session = call.Session;
            var services = await session.Engine.ServicesAsync(call.Cancellation, [.. filters(call.Arguments), .. list.Filters]);
            if (services.Count == 0 && missing(call.Arguments) is { } complaint)
            {
                await session.Error.WriteLineAsync(complaint);
                return 0;
            }

            var template = list.Format(session);
            const string raw =
                "id: {{.ID}}\nname: {{.Name}}\nmode: {{.Mode}}\nreplicas: {{.Replicas}}\nimage: {{.Image}}\nports: {{.Ports}}\n";
            await new ListFormat<Service>(Fields(), "{{.ID}}\t{{.Name}}\t{{.Mode}}\t{{.Replicas}}\t{{.Image}}\t{{.Ports}}")
            {
                Raw = list.IsQuiet ? "id: {{.ID}}" : raw,
            }.WriteAsync(session, template, services.OrderBy(service => service.Spec?.Name, NaturalOrder.Instance));
            foreach (
                var problem in services.Where(_ => template.Length == 0).Select(service => service.ServiceStatus?.Problem).OfType<string>()
            )
            {
                session.Warn(problem);
            }

            foreach (var service in services.Where(service => template.Length == 0 && HasTroubledUpdate(service)))
            {
                await session.Error.WriteLineAsync($"WARNING: service {service.Spec?.Name}: {service.UpdateStatus!.Message}");
            }

            return 0;
        });
    }

    /// <summary>Returns whether the last update failed or waits. The columns do not show it, since the old tasks run.</summary>
    private static bool HasTroubledUpdate(Service service) =>
        service.UpdateStatus switch
        {
            { State: "paused" or "rollback_paused" } or { Cause: not null } or { FailedSlots: > 0 } or { Wait: not null } => true,

            // Docker's daemon has no revisions, and names a cause only in its message.
            { ToRevision: null, Message: { } message } => message.Contains(" due to ", StringComparison.Ordinal),
            _ => false,
        };

    private static FieldList<Service> Fields() =>
        new()
        {
            { "ID", "ID", service => Units.ShortId(service.ID) },
            { "Name", "NAME", service => service.Spec?.Name ?? "" },
            { "Mode", "MODE", service => Mode(service.Spec?.Mode) },
            { "Replicas", "REPLICAS", Replicas },
            { "Image", "IMAGE", service => Image(service.Spec) },
            { "Ports", "PORTS", Ports },
        };

    private static string Mode(ServiceMode? mode) =>
        mode switch
        {
            { Global: not null } => "global",
            { GlobalJob: not null } => "global job",
            { ReplicatedJob: not null } => "replicated job",
            _ => "replicated",
        };

    private static string Replicas(Service service)
    {
        var status = service.ServiceStatus ?? new ServiceStatus();
        var text = $"{status.RunningTasks}/{status.DesiredTasks}";
        var isJob = service.Spec?.Mode is { ReplicatedJob: not null } or { GlobalJob: not null };
        if (isJob)
        {
            var total = service.Spec!.Mode!.ReplicatedJob?.TotalCompletions ?? status.DesiredTasks + status.CompletedTasks;
            text += $" ({status.CompletedTasks}/{total} completed)";
        }

        return service.Spec?.TaskTemplate?.Placement?.MaxReplicas is > 0 and var most ? $"{text} (max {most} per node)" : text;
    }

    /// <summary>Returns the image without its pinned digest.</summary>
    private static string Image(ServiceSpec? spec) => (spec?.TaskTemplate?.ContainerSpec?.Image ?? "").Split('@')[0];

    /// <summary>Consecutive published ports become a range if their targets are consecutive, too, or the same.</summary>
    private static string Ports(Service service)
    {
        var ranges = new List<(PortConfig First, PortConfig Last)>();
        var ports = (service.Endpoint?.Ports ?? []).Where(port => port.PublishMode is null or "ingress");
        foreach (var port in ports.OrderBy(port => port.Protocol, StringComparer.Ordinal).ThenBy(port => port.PublishedPort))
        {
            if (ranges is [.., var (first, last)] && Continues(last, port))
            {
                ranges[^1] = (first, port);
            }
            else
            {
                ranges.Add((port, port));
            }
        }

        return string.Join(", ", ranges.Select(range => Describe(range.First, range.Last)));

        static bool Continues(PortConfig last, PortConfig next) =>
            last.Protocol == next.Protocol && next.PublishedPort == last.PublishedPort + 1 && next.TargetPort - last.TargetPort <= 1;

        static string Describe(PortConfig first, PortConfig last) =>
            $"*:{Range(first.PublishedPort, last.PublishedPort)}->{Range(first.TargetPort, last.TargetPort)}/{first.Protocol ?? "tcp"}";

        static string Range(uint? first, uint? last) => last > first ? $"{first}-{last}" : $"{first}";
    }
}
