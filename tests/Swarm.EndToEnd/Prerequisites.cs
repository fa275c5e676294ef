using System.Reflection;
using System.Runtime.CompilerServices;
using Swarm.Lab;
using Swarm.Testing;
using Xunit.v3;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd;

/// <summary>What it takes to run real nodes, and the programs that the tests start beside them, often from scripts.</summary>
internal static class Prerequisites
{
    /// <summary>Starting and stopping a lab blocks threads, and the pool would add more too slowly for the other tests.</summary>
    private const int MinThreads = 32;

    /// <summary>Also keeps the exception that says what is missing.</summary>
    private static readonly Lazy<string> Binary = new(Check);

    /// <summary>Is locked until this process ends, because all runs give their labs the same names.</summary>
    private static readonly Lazy<FileStream> Claim = new(ClaimLabs);

    private static string NamedBinary => Environment.GetEnvironmentVariable("SWARM_BINARY") ?? "";

    /// <summary>Returns the path of the binary, or skips the test.</summary>
    public static string Require() => Binary.Value;

    [ModuleInitializer]
    internal static void Install()
    {
        TypeActivator.Current = new PreparingActivator(TypeActivator.Current);
        ThreadPool.GetMinThreads(out var workers, out var completions);
        ThreadPool.SetMinThreads(Math.Max(workers, MinThreads), completions);
    }

    private static string Check()
    {
        if (NamedBinary.Length == 0)
        {
            TakeEnvironmentOfTestScript();
        }

        Requires.That(NamedBinary.Length > 0, "the binary of these sources: build it with ./swarm version");
        Requires.Root();
        Requires.Programs("crun", "nft", "ip", "busybox");
        Requires.Programs("docker", "docker-registry", "curl", "python3", "skopeo", "slirp4netns", "newuidmap", "xz");
        return NamedBinary;
    }

    private static void TakeEnvironmentOfTestScript([CallerFilePath] string file = "")
    {
        var script = Path.GetFullPath(Path.Combine(file, "../../../eng/test-environment"));
        var result = Shell.RunAsync(script, []).GetAwaiter().GetResult();
        Assert.True(result.ExitCode == 0, $"{script}: {result}");
        foreach (var variable in result.Output.Split('\n').Select(line => line.Split('=', 2)))
        {
            Environment.SetEnvironmentVariable(variable[0], variable[1]);
        }
    }

    /// <summary>Also removes the labs that a killed run has left. A user's lab of such a name has the real thresholds.</summary>
    /// <exception cref="IOException">Another run of these tests has the lock.</exception>
    private static FileStream ClaimLabs()
    {
        var claim = File.Open("/run/swarm-end-to-end-tests.lock", FileMode.Create, FileAccess.Write, FileShare.None);
        var host = LabHost.Default(TimeProvider.System);
        var names = LabApi.Names(host).Where(name => name.StartsWith("e2e-", StringComparison.Ordinal));
        foreach (var name in names.Where(name => LabApi.Open(host, name).Record.TinyThresholds is not null))
        {
            LabApi.DownAsync(host, name, CancellationToken.None).GetAwaiter().GetResult();
        }

        return claim;
    }

    /// <summary>Runs before each test, and starts its fixtures.</summary>
    private static void Prepare(Type testClass, IEnumerable<SharedFixture> fixtures)
    {
        Require();
        var needsNoLab = testClass == typeof(BinaryTests) || (testClass == typeof(Year.YearTests) && Year.VirtualCluster.IsChosen);
        if (!needsNoLab)
        {
            _ = Claim.Value;
        }

        foreach (var fixture in fixtures)
        {
            fixture.UseAsync().GetAwaiter().GetResult();
        }
    }

    /// <summary>Prepares a test before its class is created. After a later skip, xUnit would dispose of what never started.</summary>
    private sealed class PreparingActivator(ITypeActivator usual) : ITypeActivator
    {
        public object CreateInstance(
            ConstructorInfo constructor,
            object?[]? arguments,
            Func<Type, IReadOnlyCollection<ParameterInfo>, string> missingArgumentMessageFormatter
        )
        {
            // Fixtures are created here, too.
            if (constructor.DeclaringType!.Name.EndsWith("Tests", StringComparison.Ordinal))
            {
                Prepare(constructor.DeclaringType, arguments?.OfType<SharedFixture>() ?? []);
            }

            return usual.CreateInstance(constructor, arguments, missingArgumentMessageFormatter);
        }
    }
}
