using Swarm.Chaos.Probes;
using Swarm.Lab;

namespace Swarm.Chaos.Stores;

/// <summary>The programs in the folder ReadyMade. A scenario names one with <c>store</c>.</summary>
public static class ReadyMadeClients
{
    private const string Python = "python3";

    /// <summary>The program that runs each of them, and lets it follow its member to a new container.</summary>
    private const string Runner = "follow";

    public static IReadOnlyList<string> Names { get; } =
    [.. typeof(ReadyMadeClients).Assembly.GetManifestResourceNames().Except([Runner]).Order(StringComparer.Ordinal)];

    /// <param name="store">One of <see cref="Names"/>.</param>
    public static string Source(string store)
    {
        using var text = new StreamReader(
            typeof(ReadyMadeClients).Assembly.GetManifestResourceStream(store) ?? throw new ArgumentOutOfRangeException(nameof(store))
        );
        return text.ReadToEnd();
    }

    /// <summary>The option -I keeps files in the scenario's folder from hiding modules of Python.</summary>
    internal static CommandSpec Command(string store, string folder) =>
        new([Python, "-I", "-c", Source(Runner), Source(store)], null, folder);

    /// <summary>Whether a program understands <see cref="StoreRequest.Enter"/>.</summary>
    internal static bool CanMove(CommandSpec? program) => program?.Arguments is [Python, _, _, var source, _] && source == Source(Runner);

    public static bool IsSupported(StoreSpec workload) =>
        workload.Program?.Arguments[0] != Python
        || (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Any(folder => File.Exists(Path.Combine(folder, Python)));

    /// <exception cref="MissingSupportException">The workload needs Python, which is not installed.</exception>
    internal static void RequireSupport(StoreSpec workload)
    {
        if (!IsSupported(workload))
        {
            throw new MissingSupportException($"the client of '{workload.Name}' needs Python 3.9 or later: install {Python}");
        }
    }
}
