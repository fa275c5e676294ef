using System.Reflection;
using System.Runtime.CompilerServices;
using Swarm.Testing;
using Xunit.Sdk;
using Xunit.v3;

namespace Swarm.EndToEnd;

/// <summary>What it takes to run real nodes, and the programs that the tests start beside them, often from scripts.</summary>
internal static class Prerequisites
{
    /// <summary>Starting and stopping a lab blocks threads, and the pool would add more too slowly for the other tests.</summary>
    private const int MinThreads = 32;

    /// <summary>Also keeps the exception that says what is missing.</summary>
    private static readonly Lazy<string> Binary = new(Check);

    /// <summary>A skip in a class fixture fails its tests, so a fixture asks this, and does nothing if it is false.</summary>
    public static bool AreMet
    {
        get
        {
            try
            {
                Require();
                return true;
            }
            catch (SkipException)
            {
                return false;
            }
        }
    }

    private static string NamedBinary => Environment.GetEnvironmentVariable("SWARM_BINARY") ?? "";

    /// <summary>Returns the path of the binary, or skips the test.</summary>
    public static string Require() => Binary.Value;

    [ModuleInitializer]
    internal static void Install()
    {
        TypeActivator.Current = new SkippingActivator(TypeActivator.Current);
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
        LabFixture.RemoveEarlierLabsAsync().GetAwaiter().GetResult();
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

    /// <summary>Skips a test before its class is created. After that, xUnit would dispose of things that were never started.</summary>
    private sealed class SkippingActivator(ITypeActivator usual) : ITypeActivator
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
                Require();
            }

            return usual.CreateInstance(constructor, arguments, missingArgumentMessageFormatter);
        }
    }
}
