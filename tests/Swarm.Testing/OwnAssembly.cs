using System.Reflection;
using System.Runtime.InteropServices;

namespace Swarm.Testing;

/// <summary>Starts the tests' assembly again, as a child that does something else than testing.</summary>
public static class OwnAssembly
{
    /// <summary>The runner may have started the assembly's own executable, which finds the runtime only through variables.</summary>
    public static string Host { get; } = Path.GetFullPath("../../../dotnet", RuntimeEnvironment.GetRuntimeDirectory());

    public static string Location => Assembly.GetEntryAssembly()!.Location;
}
