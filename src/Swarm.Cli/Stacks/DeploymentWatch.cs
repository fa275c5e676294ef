using System.Net;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Output;
using Swarm.Cli.Services;

namespace Swarm.Cli.Stacks;

/// <summary>Follows one deployment and reports its outcome, which the managers decide. Ctrl-C leaves the deployment alone.</summary>
internal sealed class DeploymentWatch(Session session, string stack, WaitFlags wait)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>A node that does not answer must not hold up the command.</summary>
    private static readonly TimeSpan OutputTimeout = TimeSpan.FromSeconds(5);

    private readonly ServiceWait _tasks = new(session);
    private readonly Dictionary<string, string> _said = [];

    /// <summary>Returns one line for each service, with its name, its state and its image.</summary>
    internal static string Summary(IEnumerable<(string Name, string State, string Image)> services) =>
        TabWriter.Align(
            services
                .OrderBy(one => one.Name, StringComparer.Ordinal)
                .Select(one => $"{one.Name}\t{one.State}\t{(one.Image.Length > 0 ? one.Image : "-")}")
        );

    /// <summary>Returns the deployment when it has ended, or waits only for a promotion. A command that detaches gets it at once.</summary>
    internal async Task<DeploymentInfo> FollowAsync(DeploymentInfo deployment, CancellationToken cancellation)
    {
        await SayWaitsAsync(deployment);
        while (!wait.Detaches && deployment.Outcome == DeploymentInfo.Running && !IsHolding(deployment))
        {
            var running = deployment.Services.Where(step => step.State == StepInfo.Running).Select(step => (step.ID, step.Name));
            await _tasks.ShowAsync([.. running], wait.IsQuiet, cancellation);
            await Task.Delay(PollInterval, session.Time, cancellation);
            deployment = await ReadAsync(deployment, cancellation);
            await SayWaitsAsync(deployment);
        }

        return deployment;
    }

    /// <returns>The exit status: 1 if the deployment is known not to complete.</returns>
    internal async Task<int> ReportAsync(DeploymentInfo deployment, CancellationToken cancellation)
    {
        var isLeft = wait.Detaches && deployment.Outcome == DeploymentInfo.Running;
        await ExplainAsync(session, stack, deployment, cancellation);
        if (!wait.IsQuiet)
        {
            var rest = $"Deployment {deployment.Number} continues: swarm stack history {stack} shows its outcome\n";
            await session.Out.WriteAsync(
                isLeft ? rest : Summary(deployment.Services.Select(step => (step.Name, step.State, step.ShortImage)))
            );
        }

        return deployment.CannotComplete ? 1 : 0;
    }

    /// <summary>Follows and reports the rollback that has taken over from a failed deployment.</summary>
    internal async Task FollowRollbackAsync(int number, CancellationToken cancellation)
    {
        var rollback = await Polling.AskAsync(session, () => session.Engine.DeploymentAsync(stack, number, cancellation), cancellation);
        await session.Error.WriteLineAsync($"Undoing deployment {rollback.Undoes[0]} of stack {stack}");
        await ReportAsync(await FollowAsync(rollback, cancellation), cancellation);
    }

    /// <summary>Prints why a deployment has not completed, and what each service lacked.</summary>
    internal static async Task ExplainAsync(Session session, string stack, DeploymentInfo deployment, CancellationToken cancellation)
    {
        await session.Out.FlushAsync(cancellation);
        foreach (var step in deployment.Services.Where(step => step is { Text.Length: > 0, Waits: false }))
        {
            var verb = step.State == StepInfo.RolledBack ? " was rolled back" : "";
            await session.Error.WriteLineAsync($"service {step.Name}{verb}: {Model.TerminalText.Printable(step.Text)}");
            if (step is { IsJob: true, State: StepInfo.Failed })
            {
                await ShowOutputAsync(session, stack, deployment, step, cancellation);
            }
        }

        if (deployment.CannotComplete)
        {
            var outcome = deployment.Outcome == DeploymentInfo.Superseded ? "was superseded before it completed" : "has failed";
            await session.Error.WriteLineAsync($"deployment {deployment.Number} of stack {stack} {outcome}: {deployment.Cause}");
        }
    }

    /// <summary>Returns whether only the promotion of canaries is missing.</summary>
    private static bool IsHolding(DeploymentInfo deployment)
    {
        var steps = deployment.Services;
        var isChanging = steps.Any(step => step is { IsChanged: true, State: StepInfo.Running or StepInfo.RollingBack });
        var isAboutToBegin = steps.Any(step => step is { State: StepInfo.Waiting, Waits: false });
        return steps.Any(step => step.State == StepInfo.Holding) && !isChanging && !isAboutToBegin && !deployment.CannotComplete;
    }

    private async Task<DeploymentInfo> ReadAsync(DeploymentInfo known, CancellationToken cancellation)
    {
        var gone = $"deployment {known.Number} of stack {stack} was superseded before it completed: the stack was removed";
        DeploymentInfo now;
        try
        {
            now = await Polling.AskAsync(session, () => session.Engine.DeploymentAsync(stack, known.Number, cancellation), cancellation);
        }
        catch (EngineClientException e) when (e.Status == HttpStatusCode.NotFound)
        {
            throw new CommandException(gone);
        }

        if (now.ID != known.ID)
        {
            throw new CommandException(gone);
        }

        return now;
    }

    private async Task SayWaitsAsync(DeploymentInfo deployment)
    {
        var waiting = deployment.Services.Where(step => step is { State: StepInfo.Waiting, Waits: true } && !wait.IsQuiet);
        foreach (var step in waiting.Where(step => _said.GetValueOrDefault(step.Name) != step.Text))
        {
            _said[step.Name] = step.Text;
            await session.Out.WriteLineAsync($"{step.Name}: {step.Text}");
        }

        await session.Out.FlushAsync();
    }

    private static async Task ShowOutputAsync(
        Session session,
        string stack,
        DeploymentInfo deployment,
        StepInfo job,
        CancellationToken cancellation
    )
    {
        using var timeout = new CancellationTokenSource(OutputTimeout, session.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            foreach (var line in await session.Engine.FailedOutputAsync(stack, deployment.Number, job.Name, either.Token))
            {
                await session.Error.WriteLineAsync($"    {line}");
            }
        }
        catch (Exception e) when (e is EngineClientException or EngineUnreachableException || timeout.IsCancellationRequested)
        {
            await session.Error.WriteLineAsync($"    (the log cannot be read: {e.Message})");
        }
    }
}
