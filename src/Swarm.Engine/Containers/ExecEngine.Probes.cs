using Swarm.Engine.Exec;
using Swarm.Engine.Shim;
using Swarm.Images;
using Swarm.Linux;

namespace Swarm.Engine.Containers;

/// <summary>Runs the commands of health checks.</summary>
public sealed partial class ExecEngine
{
    /// <summary>Runs a command to its end and collects its output.</summary>
    /// <param name="maximumOutput">Bytes of output to keep. Longer output is cut and ends with "...".</param>
    /// <returns>The output and the exit code, which is `null` if the command was killed after
    /// <paramref name="timeout"/>.</returns>
    internal async Task<(int? ExitCode, string Output)> RunAsync(
        Container container,
        ExecCreateRequest request,
        TimeSpan timeout,
        int maximumOutput,
        CancellationToken cancellation
    )
    {
        var exec = Create(container, request);
        var session = await StartAsync(exec, new ExecStartRequest(), raw: true, cancellation);
        using var output = new OutputHead(maximumOutput);
        var reading = session!.RunAsync(output, CancellationToken.None);
        try
        {
            await exec.Gone.WaitAsync(timeout, _time, cancellation);
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException)
        {
            await KillAsync(exec);
            await exec.Gone;
            await reading;
            cancellation.ThrowIfCancellationRequested();
            return (null, output.Text);
        }

        await reading;
        if (exec.IsLost)
        {
            throw new EngineException(500, "its shim was killed");
        }

        return (exec.ExitCode, output.Text);
    }

    private static async Task KillAsync(ExecProcess exec)
    {
        try
        {
            await exec.Control!.SendAsync(ShimFrameKind.Signal, new[] { (byte)Signal.Kill }, CancellationToken.None);
        }
        catch (Exception e) when (e is System.Net.Sockets.SocketException or ObjectDisposedException)
        {
            // The process is ending.
        }
    }
}
