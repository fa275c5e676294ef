using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;

namespace Swarm.Manager.Operations.Exec;

/// <summary>
/// A command in the container of a task on any node, whose streams are relayed by this manager. Can be started once.
/// </summary>
public sealed class TaskExec
{
    /// <summary>Maximum size of one chunk of input, in bytes.</summary>
    private const int ChunkSize = 16 * 1024;

    /// <summary>Maximum number of terminal sizes waiting to be sent. The oldest are dropped.</summary>
    private const int MaxSizes = 8;

    private readonly Channel<TerminalSize> _sizes = Channel.CreateBounded<TerminalSize>(
        new BoundedChannelOptions(MaxSizes) { FullMode = BoundedChannelFullMode.DropOldest }
    );
    private readonly TaskCompletionSource _connected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly INodeWorkClient _client;
    private readonly string _address;
    private int _claimed;
    private volatile int _pid;
    private volatile int _exitCode = -1;
    private volatile bool _isRunning;

    internal TaskExec(string id, SwarmTask task, string address, INodeWorkClient client, TaskExecCommand command) =>
        (Id, Task, _address, _client, Command) = (id, task, address, client, command);

    public string Id { get; }

    public SwarmTask Task { get; }

    public TaskExecCommand Command { get; }

    /// <summary>Whether the command has started and not ended yet, as far as this manager knows.</summary>
    public bool IsRunning => _isRunning;

    /// <summary>The exit code, or <c>null</c> if the command is still running or its end was not reported.</summary>
    public int? ExitCode => _exitCode < 0 ? null : _exitCode;

    /// <summary>Process id on the task's node, or 0 before the start.</summary>
    public int Pid => _pid;

    public bool IsEnded => Ended.IsCompleted;

    /// <summary>Completes when the client's streams have reached the node.</summary>
    internal Task Connected => _connected.Task;

    internal Task Ended => _ended.Task;

    /// <summary>Returns true on the first call, which entitles the caller to start the command.</summary>
    public bool TryClaim() => Interlocked.Exchange(ref _claimed, 1) == 0;

    public void Resize(int rows, int columns) => _sizes.Writer.TryWrite(new TerminalSize { Rows = rows, Columns = columns });

    /// <summary>
    /// Relays data between the client and the command until the command ends or the client disconnects. Requires a
    /// successful <see cref="TryClaim"/>.
    /// </summary>
    /// <param name="client">
    /// The client's stream. A read of 0 bytes ends the input, but the client may still receive output.
    /// </param>
    /// <exception cref="ControlException">The node does not respond, or rejects the command.</exception>
    public async Task RunAsync(Stream client, CancellationToken closed)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(closed);
        try
        {
            await foreach (var output in _client.ExecAsync(_address, Task.NodeId, InputAsync(client, linked, linked.Token), linked.Token))
            {
                (_pid, _isRunning) = (output.Pid, output.ExitCode is null);
                _exitCode = output.ExitCode ?? -1;
                _connected.TrySetResult();
                if (output.Bytes.Length > 0)
                {
                    await client.WriteAsync(output.Bytes, linked.Token);
                }
            }
        }
        catch (RpcFault fault)
        {
            throw new ControlException(fault.Status is RpcStatus.NotFound ? 404 : 409, fault.Message, fault);
        }
        finally
        {
            _isRunning = false;
            _ended.TrySetResult();
            await linked.CancelAsync();
        }
    }

    private async IAsyncEnumerable<ExecInput> InputAsync(
        Stream client,
        CancellationTokenSource call,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        yield return new ExecInput { Command = ToWire() };
        var buffer = new byte[ChunkSize];
        var read = Command.Stdin ? client.ReadAsync(buffer, cancellation).AsTask() : null;
        var size = NextSizeAsync(cancellation);
        while (true)
        {
            if (read is null || await System.Threading.Tasks.Task.WhenAny(read, size) == size)
            {
                yield return new ExecInput { Size = await size };
                size = NextSizeAsync(cancellation);
                continue;
            }

            var count = await read;
            if (count == 0 && Command.EndsWithClient)
            {
                // Cancelling waits for the end of this enumeration.
                call.CancelAfter(TimeSpan.Zero);
            }

            yield return new ExecInput { Stdin = buffer[..count], IsStdinOver = count == 0 };
            read = count == 0 ? null : client.ReadAsync(buffer, cancellation).AsTask();
        }
    }

    private async Task<TerminalSize> NextSizeAsync(CancellationToken cancellation) => await _sizes.Reader.ReadAsync(cancellation);

    private ExecCommand ToWire() =>
        new()
        {
            TaskId = Task.Id,
            Arguments = Command.Arguments,
            Env = Command.Env,
            User = Command.User,
            WorkingDir = Command.WorkingDir,
            Tty = Command.Tty,
            Privileged = Command.Privileged,
            Stdin = Command.Stdin,
            Stdout = Command.Stdout,
            Stderr = Command.Stderr,
            DetachKeys = Command.DetachKeys,
            EndsWithClient = Command.EndsWithClient,
            IsMainProcess = Command.IsMainProcess,
            Size = Command.Size is { } size ? new TerminalSize { Rows = size.Rows, Columns = size.Columns } : null,
        };
}
