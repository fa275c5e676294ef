using System.Text;
using Swarm.Api.Wire;
using Swarm.Cli.Output;
using Swarm.Contracts.Values;

namespace Swarm.Cli.Services;

/// <summary>`docker service inspect --pretty`. A line without a value is left out, and so is a section without lines.</summary>
internal sealed class ServiceText
{
    private readonly StringBuilder _text = new();

    /// <param name="networks">Names by id.</param>
    public static string Describe(Service service, ILookup<string, string> networks, TimeProvider time)
    {
        var (page, spec) = (new ServiceText(), service.Spec ?? new ServiceSpec());
        var task = spec.TaskTemplate ?? new TaskSpec();
        page.Line("ID:\t\t", service.ID);
        page.Line("Name:\t\t", spec.Name);
        page.Section("Labels:", Labels.Sorted(spec.Labels).Select(label => " " + label));
        page.Line("Service Mode:\t", Mode(spec.Mode));
        page.Status(service.UpdateStatus, time);
        page.Placement(task.Placement ?? new Placement());
        page.Rollout("UpdateConfig:", " Update order:      ", spec.UpdateConfig);
        page.Rollout("RollbackConfig:", " Rollback order:    ", spec.RollbackConfig);
        page.Container(task.ContainerSpec ?? new ContainerSpec());
        page.Logging(task.LogDriver);
        page.Resources(task.Resources?.Reservations, task.Resources?.Limits);
        page.Line("Networks: ", Words(task.Networks?.Select(network => networks[network.Target ?? ""].FirstOrDefault() ?? network.Target)));
        page.Line("Endpoint Mode:\t", spec.EndpointSpec?.Mode ?? service.Endpoint?.Spec?.Mode);
        page.Section("Ports:", service.Endpoint?.Ports?.Select(Port));
        page.Health(task.ContainerSpec?.Healthcheck);
        return page._text + "\n";
    }

    private static string Mode(ServiceMode? mode) =>
        mode switch
        {
            { Global: not null } => "Global",
            { GlobalJob: not null } => "GlobalJob",
            { ReplicatedJob: { } job } =>
                $"ReplicatedJob\n Max Concurrent:\t{job.MaxConcurrent}\n Total Completions:\t{job.TotalCompletions}",
            _ => $"Replicated\n Replicas:\t{mode?.Replicated?.Replicas ?? 1}",
        };

    private void Status(UpdateStatus? status, TimeProvider time)
    {
        if (status is not { State.Length: > 0 })
        {
            return;
        }

        Line("UpdateStatus:\n State:\t\t", status.State);
        Line(" Started:\t", status.StartedAt is { } started ? Units.Age(started, time) : null);
        Line(" Completed:\t", status is { State: "completed", CompletedAt: { } completed } ? Units.Age(completed, time) : null);
        Line(" Message:\t", status.Message ?? "");
    }

    private void Placement(Placement placement)
    {
        Line("Placement:", "");
        Line(" Constraints:\t", Bracketed(placement.Constraints));
        Line(" Preferences:   ", Bracketed(placement.Preferences?.Select(one => "spread=" + one.Spread?.SpreadDescriptor).ToList()));
        Line(" Max Replicas Per Node:   ", placement.MaxReplicas > 0 ? placement.MaxReplicas : null);
    }

    private void Rollout(string title, string order, UpdateConfig? config)
    {
        if (config is null)
        {
            return;
        }

        Line($"{title}\n Parallelism:\t", config.Parallelism ?? 0);
        Line(" Delay:\t\t", config.Delay > 0 ? Time(config.Delay) : null);
        Line(" On failure:\t", config.FailureAction);
        Line(" Monitoring Period: ", config.Monitor > 0 ? Time(config.Monitor) : null);
        Line(" Max failure ratio: ", config.MaxFailureRatio ?? 0);
        Line(order, config.Order);
    }

    private void Container(ContainerSpec container)
    {
        Line("ContainerSpec:\n Image:\t\t", container.Image);
        Line(" Command:\t", Words(container.Command));
        Line(" Args:\t\t", Words(container.Args));
        Line(" Env:\t\t", Words(container.Env));
        Line(" Dir:\t\t", container.Dir);
        Line(" Init:\t\t", container.Init?.ToString().ToLowerInvariant());
        Line(" User: ", container.User);
        Section("Capabilities:", [Listed(" Add: ", container.CapabilityAdd), Listed(" Drop: ", container.CapabilityDrop)]);
        Section("SysCtls:", Sorted(container.Sysctls).Select(parameter => $" {parameter.Key}: {parameter.Value}"));
        Section("Ulimits:", container.Ulimits?.Select(limit => $" {limit.Name}: {limit.Soft}:{limit.Hard}").Order(StringComparer.Ordinal));
        Section("Mounts:", container.Mounts?.Select(Mount));
        Section("Configs:", container.Configs?.Select(config => $" Target:\t{config.File?.Name}\n  Source:\t{config.ConfigName}"));
        Section("Secrets:", container.Secrets?.Select(secret => $" Target:\t{secret.File?.Name}\n  Source:\t{secret.SecretName}"));
    }

    private void Logging(Driver? driver)
    {
        if (driver is not null)
        {
            Line("Log Driver:", "");
            Line(" Name:\t\t", driver.Name);
            Section(" LogOpts:", Sorted(driver.Options).Select(option => $"  {option.Key}:       {option.Value}"));
            Line("", "");
        }
    }

    private void Resources(Resources? reserved, Limit? limits)
    {
        Line("Resources:", "");
        Section(" Reservations:", [Cpus(reserved?.NanoCPUs), Memory(reserved?.MemoryBytes)]);
        Section(" Limits:", [Cpus(limits?.NanoCPUs), Memory(limits?.MemoryBytes), limits?.Pids > 0 ? $"  PIDs:\t\t{limits.Pids}" : null]);

        static string? Cpus(long? billionths) => billionths > 0 ? $"  CPU:\t\t{billionths / 1e9}" : null;

        static string? Memory(long? bytes) => bytes > 0 ? $"  Memory:\t{HumanUnits.BinarySize(bytes.Value)}" : null;
    }

    private void Health(HealthConfig? check)
    {
        if (check is not null)
        {
            Line(" Healthcheck:\n  Interval = ", Time(check.Interval));
            Line("  Retries = ", check.Retries ?? 0);
            Line("  StartPeriod =\t", Time(check.StartPeriod));
            Line("  Timeout =\t", Time(check.Timeout));
            Section("  Tests:", check.Test?.Select(test => "\t Test = " + test));
        }
    }

    private static string Mount(Mount mount) =>
        $" Target:\t{mount.Target}\n  Source:\t{mount.Source}\n"
        + $"  ReadOnly:\t{(mount.ReadOnly == true ? "true" : "false")}\n  Type:\t\t{mount.Type}";

    private static string Port(PortConfig port) =>
        $" PublishedPort = {port.PublishedPort}\n  Protocol = {port.Protocol}\n  TargetPort = {port.TargetPort}\n"
        + $"  PublishMode = {port.PublishMode}";

    private void Line(string title, object? value) => _text.Append(value is null ? "" : $"\n{title}{value}");

    private void Section(string title, IEnumerable<string?>? lines)
    {
        var text = string.Concat(lines?.OfType<string>().Select(line => "\n" + line) ?? []);
        Line(title, text.Length > 0 ? text : null);
    }

    private static string? Words(IEnumerable<string?>? words) =>
        string.Concat(words?.Select(word => word + " ") ?? []) is { Length: > 0 } text ? text : null;

    private static string? Bracketed(IReadOnlyList<string>? items) => items is { Count: > 0 } ? $"[{string.Join(' ', items)}]" : null;

    private static string? Listed(string title, IReadOnlyList<string>? items) =>
        items is { Count: > 0 } ? title + string.Join(", ", items) : null;

    private static IEnumerable<KeyValuePair<string, string?>> Sorted(IReadOnlyDictionary<string, string?>? map) =>
        map?.OrderBy(pair => pair.Key, StringComparer.Ordinal).ToList() ?? [];

    private static string Time(long? nanoseconds) => Units.GoDuration(TimeSpan.FromTicks((nanoseconds ?? 0) / TimeSpan.NanosecondsPerTick));
}
