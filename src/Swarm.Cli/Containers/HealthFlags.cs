using Swarm.Engine.Containers.Wire;

namespace Swarm.Cli.Containers;

/// <summary>Reads the flags of the health check.</summary>
internal sealed class HealthFlags(FlagSet flags)
{
    private readonly Flag<string> _command = flags.Text("health-cmd", null, "Command that checks the health");
    private readonly Flag<TimeSpan?> _interval = flags.Duration("health-interval", null, "Time between two checks");
    private readonly Flag<long?> _retries = flags.Number(
        "health-retries",
        null,
        "Failures in a row that make the container unhealthy",
        "int32"
    );
    private readonly Flag<TimeSpan?> _startInterval = flags.Duration(
        "health-start-interval",
        null,
        "Time between two checks during the start period"
    );
    private readonly Flag<TimeSpan?> _startPeriod = flags.Duration(
        "health-start-period",
        null,
        "Time to start in which failures do not count"
    );
    private readonly Flag<TimeSpan?> _timeout = flags.Duration("health-timeout", null, "Longest time that a check may take");
    private readonly Flag<bool> _none = flags.Switch("no-healthcheck", null, "Disable the image's health check");

    /// <summary>Returns null if the flags leave the image's check as it is.</summary>
    /// <exception cref="CommandException">The flags contradict each other.</exception>
    public HealthConfig? ToConfig()
    {
        var config = new HealthConfig
        {
            Test = _command.Value.Length > 0 ? ["CMD-SHELL", _command.Value] : null,
            Interval = Nanoseconds(_interval),
            Retries = (int?)Positive(_retries, _retries.Value),
            StartInterval = Nanoseconds(_startInterval),
            StartPeriod = Nanoseconds(_startPeriod),
            Timeout = Nanoseconds(_timeout),
        };
        if (config == new HealthConfig())
        {
            return _none.Value ? new HealthConfig { Test = ["NONE"] } : null;
        }

        if (_none.Value)
        {
            throw new CommandException("--no-healthcheck conflicts with --health-* options");
        }

        return config;
    }

    private static long? Nanoseconds(Flag<TimeSpan?> flag) => Positive(flag, flag.Value?.Ticks * TimeSpan.NanosecondsPerTick);

    /// <summary>Zero stands for the image's value.</summary>
    private static long? Positive(Flag flag, long? value)
    {
        if (value < 0)
        {
            throw new CommandException($"--{flag.Name} cannot be negative");
        }

        return value > 0 ? value : null;
    }
}
