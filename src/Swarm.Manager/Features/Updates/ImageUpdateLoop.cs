using Microsoft.Extensions.Logging;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Labels;
using Swarm.Manager.Loops;
using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Updates;

/// <summary>
/// Checks tags and renews credentials when they are due. Runs on the leader. It is no control loop, because it waits for
/// registries. Without a service that asks for it, it only skips over commits.
/// </summary>
internal sealed partial class ImageUpdateLoop(
    IObjectStore store,
    ImageFollower follower,
    TimeProvider time,
    ILogger<ImageUpdateLoop> logger
)
{
    private static readonly TableIndex<Service> Followers = TableIndex<Service>.Where(IsRelevant);

    /// <summary>Time between two renewals of credentials. The shortest common lifetime of a registry's token is one hour.</summary>
    internal static readonly TimeSpan RenewalInterval = TimeSpan.FromMinutes(15);

    /// <summary>Time between two looks at the intervals and windows, and the minimum between two checks of a service.</summary>
    internal static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    /// <summary>Time after a failed check at which the next one is due at the latest.</summary>
    internal static readonly TimeSpan RetryInterval = TimeSpan.FromMinutes(5);

    /// <summary>Maximum number of services checked at the same time.</summary>
    private const int MaxChecks = 4;

    /// <summary>The last look at each service, on the monotonic clock.</summary>
    private readonly Dictionary<string, Look> _looks = new(StringComparer.Ordinal);

    public async Task RunAsync(CancellationToken cancellation)
    {
        _looks.Clear();
        while (true)
        {
            try
            {
                await WaitForServicesAsync(cancellation);
                await CheckDueAsync(cancellation);
            }
            catch (Exception e) when (e is not OperationCanceledException || !cancellation.IsCancellationRequested)
            {
                LogFailed(e);
            }

            await Task.Delay(Tick, time, cancellation);
        }
    }

    /// <summary>Checks the services that are due.</summary>
    internal Task CheckDueAsync(CancellationToken cancellation)
    {
        var view = store.View;
        foreach (var id in _looks.Keys.Where(id => view.Services.Find(id) is not { } service || !IsRelevant(service)).ToList())
        {
            _looks.Remove(id);
        }

        var due = new List<(Service Service, UpdateSettings Settings, bool LooksUp)>();
        foreach (var service in view.Services.In(Followers))
        {
            var now = time.GetTimestamp();
            if (!_looks.TryGetValue(service.Id, out var look) || !ReferenceEquals(look.Spec, service.Spec))
            {
                var settings = ImageFollower.TrySettings(service.Spec, out _);
                var isSame =
                    look is not null
                    && Codec.AreEqual(look.Spec.Annotations, service.Spec.Annotations)
                    && TagOf(look.Spec) == TagOf(service.Spec);
                _looks[service.Id] = look = isSame ? look! with { Spec = service.Spec } : new Look(service.Spec, settings);
            }

            if (look.Settings is not { } valid)
            {
                continue;
            }

            // A check that a user has asked for is not repeated at once either.
            if (valid.Interval is null && look.Checked is null && service.ImageUpdates is { Problem.Length: > 0 })
            {
                _looks[service.Id] = look = look with { Checked = now };
            }

            var pushed = RegistryNames.Pin(view, TagOf(service.Spec));
            if (valid.Follows && IsCheckDue(service, valid, look, pushed))
            {
                _looks[service.Id] = look with { Checked = now, Renewed = now, Pushed = pushed };
                due.Add((service, valid, true));
            }
            else if (valid.UsesManagerCredentials && HasPassed(look.Renewed, RenewalInterval))
            {
                _looks[service.Id] = look with { Renewed = now };
                due.Add((service, valid, false));
            }
        }

        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxChecks, CancellationToken = cancellation };
        return Parallel.ForEachAsync(due, options, (one, token) => CheckAsync(one.Service, one.Settings, one.LooksUp, token));
    }

    private static string TagOf(ServiceSpec spec) => UpdateSettings.TagOf(spec.Task.Container.Image);

    private static bool IsRelevant(Service service) => !service.PendingDelete && UpdateSettings.IsUsed(service.Spec);

    /// <param name="pushed">The image that the tag means in the cluster's registry, if it is there.</param>
    private bool IsCheckDue(Service service, UpdateSettings settings, Look look, string? pushed)
    {
        if (settings.Interval is { } interval && (HasPassed(look.Checked, interval) || pushed != look.Pushed))
        {
            return true;
        }

        // An update that had to wait is checked again, because the tag may have moved meanwhile.
        return service.ImageUpdates is { } updates
            && (
                updates.Problem.Length > 0
                    ? HasPassed(look.Checked, RetryInterval)
                    : updates.Available.Length > 0 && follower.StateOf(service).Outcome == TagOutcome.Updating
            );
    }

    private bool HasPassed(long? since, TimeSpan wait) => since is not { } start || time.GetElapsedTime(start) >= wait;

    private async ValueTask CheckAsync(Service service, UpdateSettings settings, bool looksUp, CancellationToken cancellation)
    {
        var name = service.Spec.Annotations.Name;
        try
        {
            var check = await follower.CheckAsync(service, settings, looksUp, isForced: false, cancellation);
            if (check.Outcome == TagOutcome.Failed && check.Reason != service.ImageUpdates?.Problem)
            {
                LogNotChecked(name, check.Reason);
            }
        }
        catch (Exception e) when (e is ControlException or NoLeaderException)
        {
            LogNotChecked(name, e.Message);
        }
    }

    private async Task WaitForServicesAsync(CancellationToken cancellation)
    {
        if (store.View.Services.In(Followers).Count == 0)
        {
            _looks.Clear();
            await store.WaitForServiceAsync(Followers, cancellation);
        }
    }

    /// <param name="Settings"><c>null</c> if the labels are invalid.</param>
    /// <param name="Pushed">The image that the tag meant in the cluster's registry at the last check.</param>
    private sealed record Look(
        ServiceSpec Spec,
        UpdateSettings? Settings,
        long? Checked = null,
        long? Renewed = null,
        string? Pushed = null
    );

    [LoggerMessage(1, LogLevel.Warning, "Could not check the image of service {Service}: {Reason}")]
    private partial void LogNotChecked(string service, string reason);

    [LoggerMessage(2, LogLevel.Error, "Could not check the images of services")]
    private partial void LogFailed(Exception failure);
}
