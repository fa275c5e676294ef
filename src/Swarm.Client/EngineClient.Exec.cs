using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Swarm.Engine.Containers;
using Swarm.Engine.Exec;
using Swarm.Linux;

namespace Swarm.Api.Client;

public sealed partial class EngineClient
{
    /// <summary>Maximum size of a response head before the connection is hijacked, in bytes.</summary>
    private const int MaxHead = 16 * 1024;

    /// <summary>Creates an exec in a container of this engine.</summary>
    public async Task<ExecReference> CreateExecAsync(string container, ExecCreateRequest request, CancellationToken cancellation)
    {
        var created = await PostAsync<ExecCreated>($"{ContainerPath(container)}/exec", Json(request), cancellation);
        return new ExecReference(created.Id, IsInTask: false);
    }

    /// <summary>Starts an exec without its streams.</summary>
    public Task StartExecAsync(ExecReference exec, ExecStartRequest request, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, $"{exec.Path}/start", Json(request with { Detach = true }), cancellation);

    /// <summary>Starts an exec and returns its streams.</summary>
    public Task<UpgradedConnection> AttachExecAsync(ExecReference exec, ExecStartRequest request, CancellationToken cancellation) =>
        UpgradeAsync($"{exec.Path}/start", JsonSerializer.SerializeToUtf8Bytes(request, ClientJson.Of<ExecStartRequest>()), cancellation);

    public Task ResizeExecAsync(ExecReference exec, int rows, int columns, CancellationToken cancellation) =>
        PostAsync($"{exec.Path}/resize{new QueryString().Add("h", rows).Add("w", columns)}", cancellation);

    public Task<ExecInspect> ExecAsync(ExecReference exec, CancellationToken cancellation) =>
        GetAsync<ExecInspect>($"{exec.Path}/json", cancellation);

    /// <summary>Creates an exec in the container of a task, on any node of the cluster, and returns its id.</summary>
    /// <param name="target">A task, SERVICE.SLOT, or a service.</param>
    public async Task<string> CreateTaskExecAsync(string target, ExecCreateRequest request, CancellationToken cancellation) =>
        (
            await CallAsync(
                HttpMethod.Post,
                $"/tasks/{ApiPath.Segment(target)}/exec",
                Json(request, EngineJson.Default.ExecCreateRequest),
                EngineJson.Default.ExecCreated,
                cancellation
            )
        ).Id;

    /// <summary>
    /// Starts the exec. The returned stream is bidirectional, and its output is multiplexed unless the exec has a terminal.
    /// </summary>
    public async Task<NetworkStream> StartTaskExecAsync(string id, CancellationToken cancellation)
    {
        Socket? socket = null;
        try
        {
            if (Endpoint.SocketPath is { } path)
            {
                socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation);
            }
            else
            {
                socket = await TcpDialer.ConnectAsync(Endpoint.Host, Endpoint.Port, cancellation);
            }

            var stream = new NetworkStream(socket, ownsSocket: true);
            var request =
                $"POST {Prefix}/tasks/exec/{id}/start HTTP/1.1\r\nHost: swarm\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n"
                + $"Content-Type: application/json\r\nContent-Length: 2\r\n\r\n{{}}";
            await stream.WriteAsync(Encoding.ASCII.GetBytes(request), cancellation);
            var head = await ReadHeadAsync(stream, cancellation);
            return head.StartsWith("HTTP/1.1 101", StringComparison.Ordinal)
                ? stream
                : throw new EngineClientException(System.Net.HttpStatusCode.Conflict, $"cannot start the command: {head.Split('\r')[0]}");
        }
        catch (SocketException e)
        {
            socket?.Dispose();
            throw new EngineUnreachableException(Endpoint, e);
        }
        catch
        {
            socket?.Dispose();
            throw;
        }
    }

    public Task ResizeTaskExecAsync(string id, int rows, int columns, CancellationToken cancellation) =>
        ResizeExecAsync(new ExecReference(id, IsInTask: true), rows, columns, cancellation);

    public Task<ExecInspect> TaskExecAsync(string id, CancellationToken cancellation) =>
        ExecAsync(new ExecReference(id, IsInTask: true), cancellation);

    /// <summary>Reads byte by byte, because everything after the head belongs to the hijacked stream.</summary>
    private static async Task<string> ReadHeadAsync(Stream stream, CancellationToken cancellation)
    {
        var head = new StringBuilder();
        var one = new byte[1];
        while (
            head.Length < MaxHead
            && !head.ToString().EndsWith("\r\n\r\n", StringComparison.Ordinal)
            && await stream.ReadAsync(one, cancellation) == 1
        )
        {
            head.Append((char)one[0]);
        }

        return head.ToString();
    }
}

/// <param name="IsInTask">Whether <see cref="EngineClient.CreateTaskExecAsync"/> created it.</param>
public sealed record ExecReference(string Id, bool IsInTask)
{
    internal string Path => (IsInTask ? "/tasks/exec/" : "/exec/") + ApiPath.Segment(Id);
}
