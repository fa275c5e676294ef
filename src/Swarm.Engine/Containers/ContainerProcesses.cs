using System.Text;
using System.Text.RegularExpressions;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Records;
using Swarm.Engine.Runtime;
using Swarm.Engine.Stats;
using Swarm.Images;
using Swarm.Linux;

namespace Swarm.Engine.Containers;

/// <summary>Lists the processes of containers.</summary>
public sealed partial class ContainerProcesses
{
    /// <summary>Characters of ps(1) output, which lists all processes of the host.</summary>
    private const int MaximumTable = 16 << 20;
    private const string DefaultPsArguments = "-ef",
        PidTitle = "PID";
    private static readonly string[] PsPaths = ["/usr/bin/ps", "/bin/ps"];

    private readonly CgroupLayout _cgroups;
    private readonly SpecWriter _specs;
    private readonly RuntimeThread _thread;
    private readonly ContainerEvents _events;

    internal ContainerProcesses(CgroupLayout cgroups, SpecWriter specs, RuntimeThread thread, ContainerEvents events) =>
        (_cgroups, _specs, _thread, _events) = (cgroups, specs, thread, events);

    /// <summary>
    /// Returns the container's processes as the host's ps(1) prints them. Without ps(1) only the columns of "-ef" are
    /// supported.
    /// </summary>
    /// <param name="arguments">Arguments of ps(1); empty for "-ef".</param>
    /// <exception cref="EngineException">409: the container is not running; 400: ps refuses, or prints no
    /// PID.</exception>
    public async Task<ContainerTop> TopAsync(Container container, string arguments, CancellationToken cancellation)
    {
        if (container.State.Status == ContainerStatus.Restarting)
        {
            throw EngineException.Conflict($"container {container.Id} is restarting, wait until the container is running");
        }

        if (!container.State.IsRunning)
        {
            throw EngineException.Conflict($"container {container.Id} is not running");
        }

        _cgroups.Require("list the processes of containers");

        var pids = ProcessesBelow(Path.GetDirectoryName(_cgroups.ProcessesFile(_specs.CgroupPath(container.Record)))!);
        var given = arguments.Length > 0 ? arguments : DefaultPsArguments;
        if (
            PsAssignment().Match(given) is { Success: true } assignment
            && assignment.Groups[1].Value.EndsWith("pid", StringComparison.OrdinalIgnoreCase)
            && !assignment.Groups[2].Value.Equals("pid", StringComparison.OrdinalIgnoreCase)
        )
        {
            throw EngineException.BadRequest($"specifying \"{assignment.Value.Trim()}\" is not allowed");
        }

        _events.Publish(container, "top");
        if (PsPaths.FirstOrDefault(File.Exists) is not { } program)
        {
            return given == DefaultPsArguments
                ? new ContainerTop(ProcessTable.Titles, [.. pids.Select(ProcessTable.Row).OfType<IReadOnlyList<string>>()])
                : throw EngineException.NotImplemented("this host has no ps(1): docker top supports only the columns of `ps -ef`");
        }

        return Parse(await PsAsync(program, given, cancellation), pids.ToHashSet());
    }

    /// <summary>Includes the cgroups that a container makes for itself, as systemd and nested engines do.</summary>
    private static List<string> ProcessesBelow(string cgroup)
    {
        var own = KernelCounters.Text(Path.Combine(cgroup, "cgroup.procs"))?.Split('\n', StringSplitOptions.RemoveEmptyEntries) ?? [];
        try
        {
            return [.. own, .. Directory.GetDirectories(cgroup).SelectMany(ProcessesBelow)];
        }
        catch (DirectoryNotFoundException)
        {
            // The cgroup is gone if its processes have just ended.
            return [];
        }
    }

    private async Task<string> PsAsync(string program, string arguments, CancellationToken cancellation)
    {
        string[] words = [program, .. arguments.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)];
        var (status, text) = await ChildOutput.CollectAsync(
            output =>
                _thread.InvokeAsync(() =>
                    ChildProcess.Start(
                        program,
                        words,
                        ["PATH=/usr/bin:/bin", "LC_ALL=C"],
                        [new(output, 1), new(output, 2)],
                        newSession: true
                    )
                ),
            cancellation,
            MaximumTable
        );
        return status.ExitCode == 0 ? text : throw EngineException.BadRequest($"Error running ps: {text.Trim()}");
    }

    private static ContainerTop Parse(string table, HashSet<string> pids)
    {
        var lines = table.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var titles = lines.Length == 0 ? [] : lines[0].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        var column = Array.IndexOf(titles, PidTitle);
        if (column < 0)
        {
            throw EngineException.BadRequest("Couldn't find PID field in ps output");
        }

        // The last column is a command line, which may contain spaces.
        var rows = lines
            .Skip(1)
            .Select(line => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
            .Where(fields => fields.Length > column && pids.Contains(fields[column]))
            .Select(fields => (IReadOnlyList<string>)[.. fields.Take(titles.Length - 1), string.Join(' ', fields.Skip(titles.Length - 1))]);
        return new ContainerTop(titles, [.. rows]);
    }

    [GeneratedRegex(@"(?:^|\s)-?o?\s*(\w+)=(\w*)")]
    private static partial Regex PsAssignment();
}
