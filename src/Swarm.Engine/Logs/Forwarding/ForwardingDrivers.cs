using Swarm.Images;

namespace Swarm.Engine.Logs.Forwarding;

/// <summary>
/// The log drivers that forward container output to a remote receiver. The output is also stored locally for `docker
/// logs`.
/// </summary>
public static class ForwardingDrivers
{
    private static readonly Dictionary<
        string,
        (string[] Options, Func<IReadOnlyDictionary<string, string>, Func<LogSource, ILogTarget>> Read)
    > All = new()
    {
        ["syslog"] = (SyslogTarget.Options, SyslogTarget.Read),
        ["journald"] = ([], static _ => static source => new JournalTarget(source)),
        ["gelf"] = (GelfTarget.Options, GelfTarget.Read),
        ["fluentd"] = (FluentTarget.Options, FluentTarget.Read),
    };

    public static IReadOnlyCollection<string> Names => All.Keys;

    public static bool Has(string driver) => All.ContainsKey(driver);

    /// <summary>Returns whether an option belongs to the given driver.</summary>
    internal static bool Supports(string driver, string option) => All.TryGetValue(driver, out var known) && known.Options.Contains(option);

    /// <summary>Returns a factory for the target of a container.</summary>
    /// <exception cref="EngineException">400: invalid option.</exception>
    internal static Func<LogSource, ILogTarget> Read(string driver, IReadOnlyDictionary<string, string> options) =>
        All[driver].Read(options);
}
