using Swarm.Engine.Shim;
using Xunit.MicrosoftTestingPlatform;

namespace Swarm.Engine.Tests.Shim;

/// <summary>Runs `dotnet Swarm.Engine.Tests.dll shim` as the shim, like `swarm shim` in the product.</summary>
internal static class ShimEntry
{
    /// <summary>SWARM_SHIM names a native shim for emulated machines, where this one takes seconds to start.</summary>
    public static IReadOnlyList<string> Command { get; } =
        Environment.GetEnvironmentVariable("SWARM_SHIM") is { Length: > 0 } native
            ? [native, "shim"]
            : [OwnAssembly.Host, OwnAssembly.Location, "shim"];

    public static int Main(string[] args) => args is ["shim"] ? ShimProgram.Run() : RunTests(args);

    private static int RunTests(string[] args) =>
        TestPlatformTestFramework.RunAsync(args, SelfRegisteredExtensions.AddSelfRegisteredExtensions).GetAwaiter().GetResult();
}
