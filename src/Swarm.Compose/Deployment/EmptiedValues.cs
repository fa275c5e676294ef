using Swarm.Api.Wire;
using Swarm.Compose.Conversion;

namespace Swarm.Compose.Deployment;

/// <summary>
/// Finds the values that deployed services would lose to unset variables. The cluster does not know which part of a value came from a
/// variable, so a setting that needs an unset variable may not change at all.
/// </summary>
internal static class EmptiedValues
{
    /// <param name="changes">What the rehearsal has changed, or nothing if the engine has none.</param>
    internal static IEnumerable<string> Problems(StackPlan plan, IReadOnlyList<ServiceChange> changes) =>
        from service in plan.Stack.Services
        join deployed in plan.Deployed on service.Name equals deployed.Spec!.Name
        let fields = changes.Where(change => change.Name == service.Name).SelectMany(change => change.Fields).ToList()
        from use in plan.Stack.UnsetOf(service.Key)
        where IsLost(use, plan, service.Spec.TaskTemplate?.ContainerSpec, deployed.Spec!.TaskTemplate?.ContainerSpec, fields)
        select $"variable {use.Variable} is not set, so service {service.Name} would lose what it has in {string.Join('.', use.Keys)}: "
            + $"set the variable, name its file with --env-file, or write ${{{use.Variable}:-}} if you mean an empty value";

    private static bool IsLost(UnsetUse use, StackPlan plan, ContainerSpec? wanted, ContainerSpec? present, List<string> fields)
    {
        if (use.Keys is ["environment", var name])
        {
            return ValueOf(present, name) is { Length: > 0 } value && value != ValueOf(wanted, name);
        }

        // A setting whose fields are not known may have gone into any.
        var isChanged = FieldsOf(use.Keys) is { } own
            ? own.Any(field => fields.Exists(changed => $"{changed}.".StartsWith($"{field}.", StringComparison.Ordinal)))
            : fields.Count > 0;
        return use switch
        {
            { IsShared: true, Keys: ["secrets", var key, ..] } => isChanged
                && present?.Secrets?.Any(one => one.SecretName == plan.Secrets.Versions[key].Name) == false,
            { IsShared: true, Keys: ["configs", var key, ..] } => isChanged
                && present?.Configs?.Any(one => one.ConfigName == plan.Configs.Versions[key].Name) == false,
            _ => isChanged,
        };
    }

    private static string? ValueOf(ContainerSpec? container, string name) =>
        container?.Env?.LastOrDefault(entry => entry.StartsWith($"{name}=", StringComparison.Ordinal))?[(name.Length + 1)..];

    /// <summary>Returns the fields of a spec, as a rehearsal names them, that a setting goes into, or <c>null</c> if unknown.</summary>
    private static string[]? FieldsOf(string[] keys) =>
        keys switch
        {
            ["labels", var label] => [$"Labels.{label}"],
            ["deploy", "labels", var label] => [$"Labels.{label}"],
            ["deploy", "mode" or "replicas", ..] or ["scale"] => ["Mode"],
            ["deploy", "placement", ..] => ["Placement.Constraints", "Placement.Preferences", "Placement.MaxReplicas"],
            ["deploy", "resources", ..] or ["cpus" or "mem_limit" or "mem_reservation" or "pids_limit"] => ["Resources"],
            ["deploy", "restart_policy", ..] or ["restart"] => ["RestartPolicy"],
            ["deploy", "update_config", ..] => ["UpdateConfig"],
            ["deploy", "rollback_config", ..] => ["RollbackConfig"],
            ["deploy", "endpoint_mode"] => ["EndpointSpec.Mode"],
            ["image"] => [$"Labels.{StackLabels.Image}"],
            ["platform"] => ["Placement.Platforms", "Placement.Constraints"],
            ["command", ..] => ["Args"],
            ["entrypoint", ..] => ["Command"],
            ["env_file", ..] => ["Env"],
            ["label_file", ..] => ["Labels"],
            ["privileged"] => [$"Labels.{Model.PrivilegeLabels.Privileged}"],
            ["devices", ..] => [$"Labels.{Model.PrivilegeLabels.Devices}"],
            ["depends_on", ..] => [$"Labels.{Model.DependencyLabel.Name}"],
            ["ports", ..] => ["EndpointSpec.Ports", $"Labels.{Model.ProjectLabels.Ports}"],
            ["volumes" or "tmpfs" or "shm_size", ..] => ["Mounts"],
            ["networks" or "network_mode" or "container_name" or "links", ..] => ["Networks"],
            ["hostname"] => ["Hostname", "Networks"],
            ["secrets", ..] => ["Secrets"],
            ["configs", ..] => ["Configs"],
            ["healthcheck", "test", ..] => ["Healthcheck.Test"],
            ["healthcheck", ..] => ["Healthcheck"],
            ["logging", ..] => ["LogDriver"],
            ["extra_hosts", ..] => ["Hosts"],
            ["dns" or "dns_search" or "dns_opt", ..] => ["DNSConfig"],
            ["working_dir"] => ["Dir"],
            ["user"] => ["User"],
            ["group_add", ..] => ["Groups"],
            ["security_opt", ..] => ["Privileges"],
            ["cap_add" or "cap_drop", ..] => ["CapabilityAdd", "CapabilityDrop"],
            ["sysctls", ..] => ["Sysctls"],
            ["ulimits", ..] => ["Ulimits"],
            ["stop_signal"] => ["StopSignal"],
            ["stop_grace_period"] => ["StopGracePeriod"],
            ["oom_score_adj"] => ["OomScoreAdj"],
            ["isolation"] => ["Isolation"],
            ["init" or "tty" or "stdin_open" or "read_only"] => ["Init", "TTY", "OpenStdin", "ReadOnly"],
            ["build" or "pull_policy" or "profiles" or "expose", ..] => [],
            [var key, ..] when ServiceConversion.IsIgnored(key) => [],
            _ => null,
        };
}
