namespace Swarm.Model.Templates;

/// <summary>
/// Fields that the Engine API leaves out of its JSON if they are empty. Docker's client reads the JSON into structs, so
/// its templates find them with their zero values. This table serves programs that give a template the JSON itself.
/// </summary>
internal static class OmittedFields
{
    private const string Root = "";

    /// <summary>Zero values by the field that contains the field, and by the field's name.</summary>
    private static readonly Dictionary<(string Parent, string Name), object?> Zeros = new()
    {
        [(Root, "Author")] = "",
        [(Root, "Comment")] = "",
        [(Root, "JobStatus")] = null,
        [(Root, "ManagerStatus")] = null,
        [(Root, "OsVersion")] = "",
        [(Root, "Parent")] = "",
        [(Root, "Peers")] = TemplateNil.List,
        [(Root, "PreviousSpec")] = null,
        [(Root, "Revision")] = null,
        [(Root, "ServiceStatus")] = null,
        [(Root, "SizeRootFs")] = null,
        [(Root, "SizeRw")] = null,
        [(Root, "UpdateStatus")] = null,
        [(Root, "UsageData")] = null,
        [(Root, "Variant")] = "",
        [("Config", "ArgsEscaped")] = false,
        [("Config", "Cmd")] = TemplateNil.List,
        [("Config", "Entrypoint")] = TemplateNil.List,
        [("Config", "Env")] = TemplateNil.List,
        [("Config", "ExposedPorts")] = TemplateNil.Map,
        [("Config", "Healthcheck")] = null,
        [("Config", "Labels")] = TemplateNil.Map,
        [("Config", "MacAddress")] = "",
        [("Config", "NetworkDisabled")] = false,
        [("Config", "OnBuild")] = TemplateNil.List,
        [("Config", "Shell")] = TemplateNil.List,
        [("Config", "StopSignal")] = "",
        [("Config", "StopTimeout")] = null,
        [("Config", "User")] = "",
        [("Config", "Volumes")] = TemplateNil.Map,
        [("Config", "WorkingDir")] = "",
        [("ContainerSpec", "Args")] = TemplateNil.List,
        [("ContainerSpec", "Command")] = TemplateNil.List,
        [("ContainerSpec", "Configs")] = TemplateNil.List,
        [("ContainerSpec", "Env")] = TemplateNil.List,
        [("ContainerSpec", "Labels")] = TemplateNil.Map,
        [("ContainerSpec", "Mounts")] = TemplateNil.List,
        [("ContainerSpec", "Secrets")] = TemplateNil.List,
        [("ContainerSpec", "User")] = "",
        [("Endpoint", "Ports")] = TemplateNil.List,
        [("Endpoint", "VirtualIPs")] = TemplateNil.List,
        [("EndpointSpec", "Ports")] = TemplateNil.List,
        [("HostConfig", "Annotations")] = TemplateNil.Map,
        [("HostConfig", "Init")] = null,
        [("HostConfig", "Mounts")] = TemplateNil.List,
        [("HostConfig", "StorageOpt")] = TemplateNil.Map,
        [("HostConfig", "Sysctls")] = TemplateNil.Map,
        [("HostConfig", "Tmpfs")] = TemplateNil.Map,
        [("Mode", "Global")] = null,
        [("Mode", "GlobalJob")] = null,
        [("Mode", "Replicated")] = null,
        [("Mode", "ReplicatedJob")] = null,
        [("Placement", "Constraints")] = TemplateNil.List,
        [("Server", "Experimental")] = false,
        [("State", "Health")] = null,
        [("Status", "Err")] = "",
        [("Status", "Message")] = "",
        [("Status", "Obstacle")] = "",
        [("UpdateStatus", "Cause")] = "",
        [("UpdateStatus", "FailedSlots")] = null,
        [("UpdateStatus", "Wait")] = "",
    };

    /// <param name="parent">Name of the field that contains the field, or empty for the fields of the whole object.</param>
    internal static bool TryGetZero(string parent, string name, out object? zero) => Zeros.TryGetValue((parent, name), out zero);
}
