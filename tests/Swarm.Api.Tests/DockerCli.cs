using System.Diagnostics;

namespace Swarm.Api.Tests;

/// <summary>Runs the docker command against the socket of a test.</summary>
public static class DockerCli
{
    public static async Task<(int Code, string Out, string Error)> RunAsync(string socket, params string[] arguments)
    {
        var start = new ProcessStartInfo(Testing.Requires.Program("docker"), arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["DOCKER_HOST"] = $"unix://{socket}";
        start.Environment["DOCKER_CONFIG"] = Path.GetDirectoryName(socket)!;
        start.Environment.Remove("DOCKER_API_VERSION");
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEndAsync();
        var error = process.StandardError.ReadToEndAsync();
        try
        {
            await process.WaitForExitAsync().WaitAsync(TestHost.Deadline);
        }
        catch (TimeoutException)
        {
            process.Kill();
            Assert.Fail($"docker {string.Join(' ', arguments)} did not exit: {await output}{await error}");
        }

        return (process.ExitCode, (await output).TrimEnd(), (await error).TrimEnd());
    }

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    public static async Task<string> OkAsync(string socket, params string[] arguments)
    {
        var (code, output, error) = await RunAsync(socket, arguments);
        Assert.True(code == 0, $"docker {string.Join(' ', arguments)}: {code}\n{output}\n{error}");
        return output;
    }
}
