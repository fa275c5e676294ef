using Microsoft.AspNetCore.Http;
using Swarm.Api.Membership;
using Swarm.Api.Overview;
using Swarm.Api.Wire;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Operations.Load;
using Swarm.Manager.Operations.Logs;
using Swarm.Store;
using Swarm.Store.Inspection;
using Swarm.Ui.Pages;

namespace Swarm.Ui.Streams;

/// <summary>
/// Sends the live part of a page again whenever it changes, and a beat with the time whenever it has looked. The nodes are asked only
/// while a page is open.
/// </summary>
/// <param name="nodeId">This manager's node ID.</param>
internal sealed class LivePage(
    IObjectStore store,
    string nodeId,
    LeaderWatch leader,
    NodeTaskAccess tasks,
    ReplicaInspection? inspection,
    TimeProvider time
)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(250),
        AskInterval = TimeSpan.FromSeconds(2);

    /// <summary>Returns what can be shown without waiting for the workers.</summary>
    internal Task<Snapshot> TakeAsync(HttpRequest request, Page page, CancellationToken cancellation) =>
        TakeAsync(request, page, Answers.None, cancellation);

    internal async Task SendAsync(HttpContext context, Page page, CancellationToken cancellation)
    {
        await EventStream.StartAsync(context.Response, cancellation);
        var (probe, answers, sent) = (tasks.NewLoadProbe(), Answers.None, "");
        Snapshot? shown = null;

        // A silent node delays the answers. That is when the picture must move, so the loop does not wait for them.
        var asking = AskAsync(TimeSpan.Zero);
        while (true)
        {
            var hasAnswers = asking.IsCompleted;
            if (hasAnswers)
            {
                (answers, asking) = (await asking, AskAsync(AskInterval));
            }

            var isCurrent = ReferenceEquals(shown?.View, store.View) && shown.Standing.Loss == leader.Loss;
            if (hasAnswers || page.ShowsReplicas || !isCurrent)
            {
                shown = await TakeAsync(context.Request, page, answers, cancellation);
                if (page.Render(shown).ToString() is var html && html != sent)
                {
                    await EventStream.SendAsync(context.Response, sent = html, cancellation);
                }
            }

            await EventStream.SendAsync(context.Response, "beat", Parts.Time(time.GetUtcNow()).ToString(), cancellation);
            await Task.Delay(LookInterval, time, cancellation);
        }

        async Task<Answers> AskAsync(TimeSpan wait)
        {
            await Task.Delay(wait, time, cancellation);
            return page.ShowsCopies
                ? new Answers(new ClusterLoad(), await tasks.Volumes.SurveyAsync(cancellation))
                : new Answers(await probe.MeasureAsync(page.ServiceId is { } id ? [id] : [], cancellation), Copies: null);
        }
    }

    private async Task<Snapshot> TakeAsync(HttpRequest request, Page page, Answers answers, CancellationToken cancellation)
    {
        IReadOnlyList<ConsensusState> replicas = [];
        if (page.ShowsReplicas && inspection is not null)
        {
            replicas = await ConsensusMapping.AskAllAsync(inspection, store, ConsensusPicture.DefaultEntries, cancellation);
        }

        var (view, now) = (store.View, time.GetUtcNow());
        var writer = new OverviewWriter(view, store.Leadership, answers.Load, now);
        var isForwarded = Uri.TryCreate($"https://{request.Host}", UriKind.Absolute, out var origin) && origin.IsLoopback;
        var standing = new Standing(nodeId, leader.Loss, isForwarded);
        return new Snapshot(view, page.ServiceId is { } id ? writer.WriteOne(id) : writer.Write(), standing, now)
        {
            Replicas = replicas,
            Copies = answers.Copies,
        };
    }

    private sealed record Answers(ClusterLoad Load, VolumeSurvey? Copies)
    {
        internal static Answers None { get; } = new(new ClusterLoad(), Copies: null);
    }
}
