using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features;
using Swarm.Manager.History;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;

namespace Swarm.Manager.Control;

/// <summary>
/// Validates service specs in the same order and with the same error texts as SwarmKit's control API.
/// </summary>
public static partial class ServiceValidation
{
    /// <summary>Maximum size of an encoded spec in bytes, the message limit of SwarmKit's gRPC server.</summary>
    internal const int MaxSpecLength = 4 << 20;

    /// <summary>Twice the tasks with which a manager is measured. Each one is a record, whether it fits a node or not.</summary>
    public const ulong MaxReplicas = 200_000;

    private const int MaxNameLength = 63;

    /// <exception cref="ControlException">The spec is invalid.</exception>
    public static void Check(ServiceSpec spec)
    {
        CheckSize(spec);
        CheckName(spec.Annotations.Name);
        TaskValidation.CheckResources(spec.Task);
        TaskValidation.CheckRestart(spec.Task.Restart);
        if (Constraint.Parse(spec.Task.Placement.Constraints, out var bad) is null)
        {
            // Docker's text, but not its status 500, since this is a client error.
            throw new ControlException(400, $"rpc error: code = Unknown desc = {bad}");
        }

        ContainerValidation.CheckFileReferences("secret", spec.Task.Container.Secrets);
        ContainerValidation.CheckFileReferences("config", spec.Task.Container.Configs);
        ContainerValidation.Check(spec.Task.Container);
        ContainerValidation.CheckTemplates(spec);
        TaskValidation.CheckUpdate(spec.Update);
        TaskValidation.CheckUpdate(spec.Rollback);
        CheckPorts(spec.Endpoint);
        CheckMode(spec);
        LabelFeatures.Check(spec);
        Unsupported.Check(spec);
    }

    [GeneratedRegex(@"^[a-zA-Z0-9](?:[-_]*[A-Za-z0-9]+)*\z", RegexOptions.NonBacktracking)]
    private static partial Regex Name();

    internal static void CheckSize(ServiceSpec spec)
    {
        var length = Codec.Serialize(spec).Length;
        if (length > MaxSpecLength)
        {
            throw new ControlException(
                413,
                $"rpc error: code = ResourceExhausted desc = grpc: received message larger than max ({length} vs. {MaxSpecLength})"
            );
        }

        if (length > SpecSize.MaxBytes)
        {
            throw new ControlException(
                413,
                $"the service's specification has {length >> 10} KiB, and the limit is {SpecSize.MaxBytes >> 10} KiB: "
                    + "put large values into configs"
            );
        }
    }

    internal static void CheckName(string name)
    {
        if (!Name().IsMatch(name))
        {
            throw ControlException.Invalid("name must be valid as a DNS name component");
        }

        if (name.Length > MaxNameLength)
        {
            throw ControlException.Invalid("name must be 63 characters or fewer");
        }
    }

    private static void CheckPorts(EndpointSpec? endpoint)
    {
        if (endpoint is null)
        {
            return;
        }

        var published = new HashSet<(int, PortProtocol)>();
        foreach (var port in endpoint.Ports)
        {
            if (endpoint.Mode == ResolutionMode.DnsRoundRobin && port.PublishMode == PublishMode.Ingress)
            {
                throw ControlException.Invalid("EndpointSpec: port published with ingress mode can't be used with dnsrr mode");
            }

            if (port.PublishedPort != 0 && !published.Add((port.PublishedPort, port.Protocol)))
            {
                throw ControlException.Invalid("EndpointSpec: duplicate published ports provided");
            }
        }
    }

    private static void CheckMode(ServiceSpec spec)
    {
        if (spec.Replicas > long.MaxValue)
        {
            throw ControlException.Invalid(
                spec.Mode.IsJob() ? "Maximum concurrent jobs must be a non-negative integer" : "Number of replicas must be non-negative"
            );
        }

        if (spec.TotalCompletions > long.MaxValue)
        {
            throw ControlException.Invalid("Total completed jobs must be a non-negative integer");
        }

        var atOnce = spec.Mode.IsJob() ? Math.Min(spec.Replicas, spec.TotalCompletions) : spec.Replicas;
        if (atOnce > MaxReplicas)
        {
            throw ControlException.Invalid($"{atOnce} replicas are too many: a service can have at most {MaxReplicas}");
        }

        if (spec.Mode.IsJob() && (spec.Update is not null || spec.Rollback is not null))
        {
            throw ControlException.Invalid("Jobs may not have an update or rollback config");
        }
    }
}
