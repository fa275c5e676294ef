using System.Collections.Concurrent;
using System.Text;
using Swarm.Builder.Checks;
using Swarm.Images.Images;

namespace Swarm.Builder.Tests;

/// <summary>A BuildKit client with secrets and an SSH agent that records what it receives.</summary>
internal sealed class FakeSession : IBuildSession
{
    public Dictionary<string, string> Secrets { get; } = [];

    public StringBuilder Output { get; } = new();

    /// <summary>Titles of the steps with their results.</summary>
    public ConcurrentQueue<string> Steps { get; } = new();

    public ConcurrentQueue<string> Warnings { get; } = new();

    public ValueTask StepStartedAsync(BuildStep step) => ValueTask.CompletedTask;

    public ValueTask StepOutputAsync(BuildStep step, bool isError, ReadOnlyMemory<byte> text)
    {
        lock (Output)
        {
            Output.Append(Encoding.UTF8.GetString(text.Span));
        }

        return ValueTask.CompletedTask;
    }

    public ValueTask WarnAsync(BuildWarning warning)
    {
        Warnings.Enqueue($"{warning.Rule.Name} {warning.Line}: {warning.Detail}");
        return ValueTask.CompletedTask;
    }

    public void Pulled(BuildStep step, PullProgress progress) { }

    public ValueTask StepEndedAsync(BuildStep step, bool cached, Exception? failure)
    {
        Steps.Enqueue($"{step.Title}{(cached ? " cached" : "")}{(failure is null ? "" : " failed")}");
        return ValueTask.CompletedTask;
    }

    public Task<byte[]?> SecretAsync(string id, CancellationToken cancellation) =>
        Task.FromResult(Secrets.TryGetValue(id, out var secret) ? Encoding.UTF8.GetBytes(secret) : null);

    public Task<bool> HasAgentAsync(string id, CancellationToken cancellation) => Task.FromResult(id != "other");

    /// <summary>An SSH agent that sends its name on each connection.</summary>
    public async Task ForwardAgentAsync(string id, Stream connection, CancellationToken cancellation) =>
        await connection.WriteAsync(Encoding.UTF8.GetBytes($"agent {id}\n"), cancellation);
}
