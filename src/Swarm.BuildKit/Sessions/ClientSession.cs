using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Swarm.BuildKit.Protocol;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.BuildKit.Sessions;

/// <summary>
/// The services that a client offers during a build: its files, secrets, SSH agents and registry credentials.
/// </summary>
/// <param name="channel">The connection to the client, or <c>null</c> if it has no session.</param>
public sealed class ClientSession(GrpcChannel? channel)
{
    /// <summary>Clients check only the length of a file, which a pipe does not have.</summary>
    private const int MaxSecret = 500 << 10;

    /// <summary>The session of a client that has not opened one.</summary>
    public static readonly ClientSession None = new(null);

    /// <summary>Header with the id of the agent to forward.</summary>
    public const string AgentHeader = "buildkit.ssh.id";

    /// <summary>Sends a single file as byte messages. For a folder, the same method takes packets.</summary>
    public static readonly Method<BytesMessage, BytesMessage> SendFile = new(
        MethodType.DuplexStreaming,
        "moby.filesync.v1.FileSend",
        "DiffCopy",
        Marshallers.Create(static message => message.ToByteArray(), BytesMessage.Parser.ParseFrom),
        Marshallers.Create(static message => message.ToByteArray(), BytesMessage.Parser.ParseFrom)
    );

    /// <summary>The host name by which clients are asked for the credentials of Docker Hub.</summary>
    public const string DockerHub = "registry-1.docker.io";

    private readonly CallInvoker? _invoker = channel?.CreateCallInvoker();

    /// <summary>
    /// The client's stable name for its folders, used to find them in the cache of earlier builds. It may be empty.
    /// </summary>
    public string SharedKey { get; init; } = "";

    /// <exception cref="EngineException">400: the client has no session.</exception>
    public CallInvoker Invoker => _invoker ?? throw EngineException.BadRequest("the client has not opened a session");

    /// <summary>Makes the first call. A client without a health service, such as dockerode's, is alive if it says so.</summary>
    /// <exception cref="RpcException">The client did not answer.</exception>
    public async Task GreetAsync(CancellationToken cancellation) =>
        await CallAsync(client =>
            new Health.HealthClient(client).CheckAsync(new HealthCheckRequest(), cancellationToken: cancellation).ResponseAsync
        );

    /// <summary>
    /// Returns an X-Registry-Auth value for a registry, or <c>null</c> if the client has no credentials for it.
    /// </summary>
    public async Task<string?> RegistryAuthAsync(string host, CancellationToken cancellation)
    {
        var request = new CredentialsRequest { Host = host == RegistryHost.Of("") ? DockerHub : host };
        var credentials = await AskAsync(client =>
            new Auth.AuthClient(client).CredentialsAsync(request, cancellationToken: cancellation).ResponseAsync
        );
        return credentials is null || credentials.Secret.Length == 0
            ? null
            : Convert.ToBase64String(
                JsonSerializer.SerializeToUtf8Bytes(
                    credentials.Username.Length > 0
                        ? new RegistryLogin(credentials.Username, credentials.Secret, null)
                        : new RegistryLogin(null, null, credentials.Secret),
                    BuildKitJson.Default.RegistryLogin
                )
            );
    }

    /// <summary>Returns a secret, or <c>null</c> if the client does not have it.</summary>
    public async Task<byte[]?> SecretAsync(string id, CancellationToken cancellation)
    {
        var answer = await AskAsync(client =>
            new Secrets.SecretsClient(client)
                .GetSecretAsync(new GetSecretRequest { Id = id }, cancellationToken: cancellation)
                .ResponseAsync
        );
        if (answer?.Data.Length > MaxSecret)
        {
            throw EngineException.BadRequest($"secret {id} too big: the maximum is 500KB");
        }

        return answer?.Data.ToByteArray();
    }

    /// <summary>Sends a file to the client.</summary>
    /// <param name="write">Writes the file. It may block.</param>
    /// <param name="sent">Receives the total number of bytes sent so far.</param>
    public async Task SendFileAsync(Metadata headers, Action<Stream> write, Action<long> sent, CancellationToken cancellation)
    {
        await using var file = ArchivePipe.Open(output => Task.Run(() => write(output), CancellationToken.None));
        try
        {
            using var call = Invoker.AsyncDuplexStreamingCall(SendFile, null, new CallOptions(headers, cancellationToken: cancellation));
            await MessageStreams.SendAsync(file, call.RequestStream, sent, cancellation);

            // The client ends the call after it has written the file.
            await call.ResponseStream.MoveNext(cancellation);
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
        {
            throw new EngineException(400, e.Status.Detail, e);
        }
    }

    /// <summary>Copies the client's standard input to a stream.</summary>
    /// <param name="address">The URL under which the client offers its input.</param>
    public async Task UploadAsync(Uri address, Stream to, CancellationToken cancellation)
    {
        try
        {
            using var call = new Upload.UploadClient(Invoker).Pull(
                new Metadata { { "urlpath", address.AbsolutePath }, { "urlhost", address.Host } },
                cancellationToken: cancellation
            );
            await MessageStreams.ReceiveAsync(call.ResponseStream, to, cancellation);
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
        {
            throw new EngineException(400, e.Status.Detail, e);
        }
    }

    /// <inheritdoc cref="Builder.IBuildSession.HasAgentAsync"/>
    public async Task<bool> HasAgentAsync(string id, CancellationToken cancellation)
    {
        try
        {
            return _invoker is not null
                && await new SSH.SSHClient(_invoker).CheckAgentAsync(new CheckAgentRequest { Id = id }, cancellationToken: cancellation)
                    is not null;
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
        {
            // Clients do not use a specific status code for an unknown agent.
            return false;
        }
    }

    /// <inheritdoc cref="Builder.IBuildSession.ForwardAgentAsync"/>
    public async Task ForwardAgentAsync(string id, Stream connection, CancellationToken cancellation)
    {
        using var call = new SSH.SSHClient(Invoker).ForwardAgent(new Metadata { { AgentHeader, id } }, cancellationToken: cancellation);
        var sending = MessageStreams.SendAsync(connection, call.RequestStream, static _ => { }, cancellation);
        try
        {
            await MessageStreams.ReceiveAsync(call.ResponseStream, connection, cancellation);
        }
        catch (RpcException e)
        {
            throw new IOException(e.Status.Detail, e);
        }
        finally
        {
            connection.Close();
            await ((Task)sending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Asks the client for something. Returns <c>null</c> if it does not have it.</summary>
    private async Task<T?> AskAsync<T>(Func<CallInvoker, Task<T>> call)
        where T : class
    {
        try
        {
            return _invoker is null ? null : await CallAsync(call);
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.NotFound)
        {
            return null;
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
        {
            throw new EngineException(400, e.Status.Detail, e);
        }
    }

    /// <summary>
    /// Calls a service that clients need not have. Returns <c>null</c> if this one lacks it. Some clients do not list their
    /// services when they open the session, so only a call tells.
    /// </summary>
    private async Task<T?> CallAsync<T>(Func<CallInvoker, Task<T>> call)
        where T : class
    {
        try
        {
            return await call(Invoker);
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.Unimplemented)
        {
            return null;
        }
    }
}
