using Swarm.Chaos.Access;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Stores;

/// <summary>Performs one operation at a time, within a time limit, and records it. Not thread-safe.</summary>
public sealed class StoreClient(
    StoreSpec spec,
    int number,
    IClientPlace place,
    StoreValues values,
    HistoryRecorder history,
    TimeProvider time
) : IDisposable
{
    private const int MaxError = 300;

    /// <summary>The time that a list or a setup may take in addition.</summary>
    private static readonly TimeSpan LongOperation = TimeSpan.FromSeconds(25);

    /// <summary>The time that a program may take to start. Without it, a slow one would be restarted for ever.</summary>
    private static readonly TimeSpan ProgramStart = TimeSpan.FromSeconds(10);

    private IStoreConnection? _connection;
    private volatile Operation? _sent;

    public int Number => number;
    public string Member => place.Member;

    /// <summary>The latest operation as it was sent, without its outcome. Other threads may read it.</summary>
    public Operation? Sent => _sent;

    public async Task<Operation> CallAsync(StoreRequest request, CancellationToken cancellation)
    {
        var invoked = history.Now;
        _sent = new Operation
        {
            Workload = spec.Name,
            Client = number,
            Kind = request.Kind,
            Key = request.Key,
            Node = Member,
            Invoked = invoked,
            Completed = invoked,
            Outcome = Outcome.Unknown,
            Expected = request.Old,
            Value = request.Value,
            Arguments = request.Arguments,
        };
        var (outcome, text) = await AskAsync(request, cancellation);
        var isOk = outcome == Outcome.Ok;
        var operation = _sent with
        {
            Completed = history.Now,
            Outcome = outcome,
            IsUnsent = outcome == Outcome.Failed && _connection is null,
            Error = isOk ? null : Shortened(text),
        };
        operation = isOk ? spec.Model.Understand(operation, text, values) : operation;
        history.Add(operation);
        return operation;
    }

    /// <summary>Performs an operation without recording it.</summary>
    public async Task<StoreAnswer> AskAsync(StoreRequest request, CancellationToken cancellation)
    {
        if (!place.IsAlive && _connection is { } stranded)
        {
            _connection = null;
            await place.LeaveAsync(stranded);
        }

        var timeout =
            spec.Timeout
            + (request.ReturnsMany || request.Verb == StoreRequest.Setup ? LongOperation : TimeSpan.Zero)
            + (_connection is null && spec.Program is not null ? ProgramStart : TimeSpan.Zero);
        using var limit = new CancellationTokenSource(timeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);

        try
        {
            _connection ??= await place.OpenAsync(both.Token);
            return await _connection.AskAsync(request, both.Token);
        }
        catch (Exception e) when ((e is IOException || ClusterAccess.IsNoAnswer(e)) && !cancellation.IsCancellationRequested)
        {
            var outcome = _connection is null ? Outcome.Failed : Outcome.Unknown;
            Disconnect();
            return new StoreAnswer(
                outcome,
                limit.IsCancellationRequested ? $"{Operation.Unanswered} {timeout.TotalSeconds:0.#} s" : e.Message
            );
        }
    }

    public void Dispose()
    {
        Disconnect();
        place.Dispose();
    }

    public static string Shortened(string text) => text[..Math.Min(text.Length, MaxError)].Trim().ReplaceLineEndings(" ");

    private void Disconnect()
    {
        _connection?.Dispose();
        _connection = null;
    }
}
