using System.Collections.Immutable;
using Microsoft.AspNetCore.Http;
using Swarm.Api.Overview;
using Swarm.Manager.Operations.Load;
using Swarm.Manager.Operations.Logs;
using Swarm.Store;
using Swarm.Ui.Pages;

namespace Swarm.Ui.Streams;

/// <summary>Sends the live part of a page again whenever it changes. The nodes are measured only while a page is open.</summary>
internal sealed class LivePage(IObjectStore store, NodeTaskAccess tasks, TimeProvider time)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(250),
        MeasureInterval = TimeSpan.FromSeconds(2);

    internal Snapshot Take(Page page, ClusterLoad load)
    {
        var (view, now) = (store.View, time.GetUtcNow());
        var writer = new OverviewWriter(view, store.Leadership, load, now);
        return new Snapshot(view, page.ServiceId is { } id ? writer.WriteOne(id) : writer.Write(), now);
    }

    internal async Task SendAsync(HttpResponse response, Page page, CancellationToken cancellation)
    {
        await EventStream.StartAsync(response, cancellation);
        var (probe, load) = (tasks.NewLoadProbe(), new ClusterLoad());
        var (view, sent) = (StoreView.Empty, "");
        ImmutableArray<string> services = page.ServiceId is { } id ? [id] : [];

        // A silent node delays a measurement. That is when the picture must move, so the loop does not wait for it.
        var measuring = probe.MeasureAsync(services, cancellation);
        while (true)
        {
            if (measuring.IsCompleted || !ReferenceEquals(view, store.View))
            {
                if (measuring.IsCompleted)
                {
                    (load, measuring) = (await measuring, MeasureLaterAsync());
                }

                var snapshot = Take(page, load);
                view = snapshot.View;
                if (page.Render(snapshot).ToString() is var html && html != sent)
                {
                    await EventStream.SendAsync(response, sent = html, cancellation);
                }
            }

            await Task.Delay(LookInterval, time, cancellation);
        }

        async Task<ClusterLoad> MeasureLaterAsync()
        {
            await Task.Delay(MeasureInterval, time, cancellation);
            return await probe.MeasureAsync(services, cancellation);
        }
    }
}
