using System.Diagnostics;
using Xunit.Sdk;

namespace Swarm.Testing;

/// <summary>
/// Skips the running test if the machine lacks something. Call it in the code that needs the thing, so that new tests of that code
/// need no call. In a class fixture it would fail the tests instead.
/// </summary>
public static class Requires
{
    public static void Root() => That(Environment.IsPrivilegedProcess, "root");

    /// <summary>Returns the path of the program.</summary>
    public static string Program(string name) => Find(name) ?? throw Missing(name);

    public static void Programs(params IEnumerable<string> names)
    {
        var missing = names.Where(name => Find(name) is null).ToList();
        That(missing.Count == 0, string.Join(", ", missing));
    }

    /// <summary>Other versions of docker's client have other flags.</summary>
    public static void DockerClient28()
    {
        var docker = Program("docker");
        using var process = Process.Start(new ProcessStartInfo(docker, "--version") { RedirectStandardOutput = true })!;
        var isStated = process.StandardOutput.ReadToEnd().StartsWith("Docker version 28.", StringComparison.Ordinal);

        // The build that eng/tools.sh fetches does not know its version.
        That(isStated || docker.EndsWith("/artifacts/clients/docker/bin/docker", StringComparison.Ordinal), "docker's client 28");
    }

    /// <param name="what">Follows the word "needs" in the reason.</param>
    public static void That(bool isThere, string what)
    {
        if (!isThere)
        {
            throw Missing(what);
        }
    }

    /// <summary>Returns the exception that skips a test.</summary>
    public static Exception Missing(string what) => SkipException.ForSkip($"needs {what}");

    private static string? Find(string program) =>
        Environment.GetEnvironmentVariable("PATH")?.Split(':').Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);
}
