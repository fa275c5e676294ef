using System.ComponentModel;
using System.Diagnostics;

namespace Swarm.Cli.Tests.Differential;

/// <summary>A test that compares with docker's client 28. Other versions have other flags.</summary>
internal sealed class DockerFactAttribute : FactAttribute
{
    private static readonly Lazy<bool> IsInstalled = new(() =>
    {
        try
        {
            using var process = Process.Start(new ProcessStartInfo("docker", "--version") { RedirectStandardOutput = true })!;
            // The build that eng/tools.sh fetches does not know its version.
            return process.StandardOutput.ReadToEnd().StartsWith("Docker version 28.", StringComparison.Ordinal)
                || Requires.Program("docker").EndsWith("/artifacts/clients/docker/bin/docker", StringComparison.Ordinal);
        }
        catch (Win32Exception)
        {
            return false;
        }
    });

    public DockerFactAttribute() => Skip = IsInstalled.Value ? null : "needs docker's client 28 on the PATH";
}
