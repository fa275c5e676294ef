using System.Text.Json;
using Swarm.Engine.Exec;
using Swarm.Engine.Runtime;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>Derives the OCI process of an exec from the container's own process.</summary>
internal static class ExecSpec
{
    private const string TerminalVariable = "TERM=xterm",
        ConfigName = "config.json";

    public static OciProcess Of(
        ExecCreateRequest request,
        ExecStartRequest start,
        Container container,
        IReadOnlyList<string> allCapabilities,
        string bundle,
        string rootfs
    )
    {
        var spec = JsonSerializer.Deserialize(File.ReadAllBytes(Path.Combine(bundle, ConfigName)), OciJson.Default.OciSpec)!;
        var isGiven = container.Record.Config.Env?.Any(entry => entry.StartsWith("TERM=", StringComparison.Ordinal)) == true;

        // TERM in the specification describes the terminal of the container, not that of the exec.
        IReadOnlyList<string> own = isGiven ? spec.Process.Env : [.. spec.Process.Env.Where(entry => entry != TerminalVariable)];

        // Likewise, a default HOME is that of the container's user.
        own =
            container.Record.Config.Env?.Contains(ContainerUser.NoHome) == true ? own : [.. own.Where(one => one != ContainerUser.NoHome)];
        var user = string.IsNullOrEmpty(request.User)
            ? spec.Process.User
            : ContainerUser.Resolve(rootfs, request.User, container.Record.HostConfig.GroupAdd);
        var environment = SpecWriter.Overlay(request.Tty ? SpecWriter.Overlay([TerminalVariable], own) : own, request.Env ?? []);
        var size = start.ConsoleSize is { Count: 2 } given ? given : request.ConsoleSize;
        return spec.Process with
        {
            Terminal = request.Tty,
            ConsoleSize = request.Tty && size is [> 0 and var height, > 0 and var width] ? new OciConsoleSize(height, width) : null,
            Args = request.Cmd!,
            Env = ContainerUser.WithHome(environment, rootfs, user.Uid),
            Capabilities = request.Privileged
                ? new OciCapabilities(allCapabilities, allCapabilities, allCapabilities)
                : spec.Process.Capabilities,
            Cwd = string.IsNullOrEmpty(request.WorkingDir) ? spec.Process.Cwd : request.WorkingDir,
            User = user,
        };
    }
}
