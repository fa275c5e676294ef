namespace Swarm.Daemon.Options;

/// <summary>Type of a daemon flag's value, and the effect of repeating the flag.</summary>
public enum FlagKind
{
    /// <summary>--flag or --flag=false. The next argument is never its value. The last one wins.</summary>
    Bool,

    /// <summary>The last one wins.</summary>
    Text,

    /// <summary>An integer. The last one wins.</summary>
    Number,

    /// <summary>An IP address or an empty string. The last one wins.</summary>
    Address,

    /// <summary>Repeated flags add values.</summary>
    List,

    /// <summary>key=value. Repeated flags add keys, and the last value of a key wins. An object in the configuration file.</summary>
    Map,
}
