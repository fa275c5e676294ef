using Swarm.Api.Wire;
using Swarm.Cli.Containers;
using static Swarm.Cli.Services.ServiceValues;

namespace Swarm.Cli.Services;

/// <summary>Flags for a service's containers that have the same form in `create` and `update`.</summary>
internal static class ServiceContainerFlags
{
    public static void AddTo(SpecFlags flags, bool isUpdate)
    {
        flags.Text("hostname", null, "Host name of the containers", (spec, text) => spec.Container(c => c with { Hostname = text }));
        flags.Text("workdir", 'w', "Working directory in the containers", (spec, text) => spec.Container(c => c with { Dir = text }));
        flags.Text("user", 'u', "User and group: NAME|UID[:GROUP|GID]", (spec, text) => spec.Container(c => c with { User = text }));
        flags.Text("isolation", null, "Isolation technology of the containers", (spec, text) =>
            spec.Container(c => c with { Isolation = text })
        );
        flags.Text("stop-signal", null, "Signal that stops the containers", (spec, text) =>
            spec.Container(c => c with { StopSignal = text })
        );
        flags.Parsed("entrypoint", "command", "Replace the image's entrypoint", Words, (spec, words) =>
            spec.Container(c => c with { Command = words })
        );
        flags.Duration("stop-grace-period", "Time to stop before a container is killed", (spec, time) =>
            spec.Container(c => c with { StopGracePeriod = time })
        );
        flags.Switch("read-only", null, "Mount the root file system read-only", (spec, on) =>
            spec.Container(c => c with { ReadOnly = on })
        );
        flags.Switch("tty", 't', "Allocate a terminal", (spec, on) => spec.Container(c => c with { TTY = on }));
        flags.Switch("init", null, "Run an init that forwards signals and reaps processes", (spec, on) =>
            spec.Container(c => c with { Init = on })
        );
        flags.Integer("oom-score-adj", "Preference of the out-of-memory killer, from -1000 to 1000", (spec, score) =>
            spec.Container(c => c with { OomScoreAdj = score })
        );
        AddCapabilities(flags);
        AddLogging(flags);
        AddHealth(flags);
        if (!isUpdate)
        {
            return;
        }

        flags.Parsed("args", "command", "Command and arguments of the containers", Words, (spec, words) =>
            spec.Container(c => c with { Args = words })
        );
        flags.Switch("force", null, "Replace the tasks although nothing changed", (spec, on) =>
            on ? spec.Task(t => t with { ForceUpdate = (t.ForceUpdate ?? 0) + 1 }) : spec
        );
    }

    private static void AddCapabilities(SpecFlags flags)
    {
        var add = flags.Set.List("cap-add", null, "Add Linux capabilities");
        var drop = flags.Set.List("cap-drop", null, "Drop Linux capabilities");
        flags.Always(spec => add.IsSet || drop.IsSet ? spec.Container(Change) : spec);

        ContainerSpec Change(ContainerSpec container)
        {
            var (added, dropped) = Capabilities.Change((container.CapabilityAdd, container.CapabilityDrop), add.Value, drop.Value);
            return container with { CapabilityAdd = added, CapabilityDrop = dropped };
        }
    }

    /// <summary>Options belong to their driver, so naming a driver drops the earlier ones.</summary>
    private static void AddLogging(SpecFlags flags)
    {
        flags.Text("log-driver", null, "Log driver of the service", (spec, name) =>
            spec.Task(t => t with { LogDriver = name.Length > 0 ? new Driver { Name = name } : t.LogDriver })
        );
        flags.List(
            "log-opt",
            null,
            "Options of the log driver",
            (spec, list) =>
                spec.Task(t => t with { LogDriver = (t.LogDriver ?? new Driver()) with { Options = SpecParts.Merge(null, list) } }),
            check: Checks.Variable
        );
    }

    private static void AddHealth(SpecFlags flags)
    {
        flags.Text("health-cmd", null, "Command that checks the health", (spec, text) =>
            spec.Health(h => h with { Test = text.Length > 0 ? ["CMD-SHELL", text] : null })
        );
        flags.Parsed(
            "health-retries",
            "int",
            "Failures in a row that make a container unhealthy",
            text => (int)Values.Integer(text, "int32"),
            (spec, count) => spec.Health(h => h with { Retries = count })
        );
        Time("health-interval", "Time between two checks", (h, time) => h with { Interval = time });
        Time("health-start-interval", "Time between two checks during the start period", (h, time) => h with { StartInterval = time });
        Time("health-start-period", "Time to start in which failures do not count", (h, time) => h with { StartPeriod = time });
        Time("health-timeout", "Longest time that a check may take", (h, time) => h with { Timeout = time });
        flags.Switch("no-healthcheck", null, "Disable the image's health check", (spec, on) =>
        {
            if (on && flags.Set.All.Any(flag => flag.IsSet && flag.Name.StartsWith("health-", StringComparison.Ordinal)))
            {
                throw new CommandException("--no-healthcheck conflicts with --health-* options");
            }

            return spec.Health(h => on ? new HealthConfig { Test = ["NONE"] } : h);
        });

        void Time(string name, string help, Func<HealthConfig, long, HealthConfig> change) =>
            flags.Parsed(name, "duration", help, PositiveDuration, (spec, time) => spec.Health(h => change(h, time)));
    }
}
