namespace Swarm.Lab.Processes;

/// <summary>
/// Locates the labs of a user without root. They run in one user namespace and one mount namespace, which a process keeps
/// alive between commands (docs/decisions/0084-labs-without-root.md).
/// </summary>
/// <param name="Data">Folder of the data that survives a restart of the machine.</param>
/// <param name="Run">Folder of the sockets.</param>
public sealed record UserSession(string Data, string Run)
{
    private const string DataVariable = "SWARM_SESSION_DATA",
        RunVariable = "SWARM_SESSION_RUN";

    /// <summary>The session that this process runs in, or <c>null</c>.</summary>
    public static UserSession? Current { get; } =
        Variable(DataVariable) is { } data && Variable(RunVariable) is { } run && Linux.OwnUserNamespace.IsNested ? new(data, run) : null;

    /// <summary>The variables that tell a process that it runs in this session.</summary>
    internal IReadOnlyList<string> Variables => [$"{DataVariable}={Data}", $"{RunVariable}={Run}"];

    /// <summary>
    /// Returns the session of this user, in the folders of the XDG Base Directory Specification. Returns <c>null</c> if the
    /// user has no home.
    /// </summary>
    public static UserSession? OfUser()
    {
        var data = Variable("XDG_DATA_HOME") ?? (Variable("HOME") is { } home ? Path.Combine(home, ".local/share") : null);
        return data is null ? null : new(Path.Combine(data, "swarm"), RuntimeFolder.Choose(Variable("XDG_RUNTIME_DIR")));
    }

    public LabHost Host(TimeProvider time) => new(Path.Combine(Data, "labs"), Path.Combine(Run, "labs"), time);

    /// <param name="what">What needs root, such as "a node's own disk".</param>
    /// <exception cref="MissingSupportException">This process runs in a session.</exception>
    public static void Refuse(string what)
    {
        if (Current is not null)
        {
            throw new MissingSupportException($"{what} needs a lab with root: run the command with sudo");
        }
    }

    /// <summary>The specification says to ignore relative paths.</summary>
    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is ['/', ..] path ? path : null;
}
