using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Deployments.Records;
using Swarm.Manager.Labels;
using Swarm.Manager.Operations.Images;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Updates;

/// <summary>
/// Checks the tags of services and starts their updates. Any manager can do so: the decision is one write to the service,
/// so checks that run at the same time start one update.
/// </summary>
public sealed class ImageFollower(IObjectStore store, ClusterImages images, IOutsideRegistries registries, TimeProvider time)
{
    private const int TokenBytes = 32;

    /// <summary>Limits the size of a stored error, whose text a registry chooses.</summary>
    private const int MaxProblemLength = 500;

    private readonly TagLookup _lookup = new(images, registries, time);

    /// <summary>Returns what the last check found, judged for the service as it is now.</summary>
    public TagCheck StateOf(Service service)
    {
        var updates = service.ImageUpdates ?? new ImageUpdates();
        if (TrySettings(service.Spec, out var problem) is not { } settings)
        {
            return new TagCheck(TagOutcome.Failed, "", problem.Length > 0 ? problem : NotFollowing(service));
        }

        if (updates.Problem.Length > 0)
        {
            return new TagCheck(TagOutcome.Failed, "", updates.Problem);
        }

        var image = updates.Available.Length > 0 ? updates.Available : service.Spec.Task.Container.Image;
        return AutomaticDeployment.Judge(
            store.View,
            service,
            UpdateRules.Judge(service, settings, image, time.GetUtcNow()),
            isForced: false
        );
    }

    /// <summary>Checks the tag now, and starts an update if it has moved.</summary>
    /// <param name="isForced">Ignores the window, and that the image was rolled back.</param>
    /// <exception cref="ControlException">404: no such service. 400: it does not follow its tag.</exception>
    public async Task<TagCheck> CheckAsync(string idOrName, bool isForced, CancellationToken cancellation)
    {
        var service = (await store.ReadAsync(cancellation)).Service(idOrName);
        return await CheckAsync(service, FollowedSettings(service), looksUp: true, isForced, cancellation);
    }

    /// <summary>Checks the tag for a caller who has only the token of the service's webhook.</summary>
    /// <exception cref="ControlException">403: the service or the token is wrong; the caller does not learn which.</exception>
    public async Task<TagCheck> CallHookAsync(string idOrName, string token, CancellationToken cancellation)
    {
        // This manager's replica decides, so that strangers cause no traffic between the managers.
        var services = store.View.Services;
        var service = services.Find(idOrName) ?? services.FindByName(idOrName);
        return CryptographicOperations.FixedTimeEquals(HashOf(token), service?.ImageUpdates?.HookHash ?? [])
            ? await CheckAsync(service!.Id, isForced: false, cancellation)
            : throw new ControlException(403, "the token does not belong to a webhook of this service");
    }

    /// <summary>Creates the token of the service's webhook, which replaces an earlier one. Only its hash is stored.</summary>
    /// <exception cref="ControlException">404: no such service. 400: it does not follow its tag.</exception>
    public async Task<string> CreateHookAsync(string idOrName, CancellationToken cancellation)
    {
        var token = Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(TokenBytes));
        await SetHookAsync(idOrName, HashOf(token), cancellation);
        return token;
    }

    public Task RemoveHookAsync(string idOrName, CancellationToken cancellation) => SetHookAsync(idOrName, [], cancellation);

    /// <summary>
    /// Adds the manager's credentials and the digest to a spec that a user sends, if its labels ask for them. The first
    /// tasks can then pull, and the first check does not replace them.
    /// </summary>
    /// <param name="before">The current spec of a service that is being updated, if its registry stays the same.</param>
    /// <returns>The spec, and a warning if something could not be added.</returns>
    public async Task<(ServiceSpec Spec, string? Warning)> PrepareAsync(
        ServiceSpec spec,
        ServiceSpec? before,
        CancellationToken cancellation
    )
    {
        // Invalid labels are reported by the validation.
        if (TrySettings(spec, out _) is not { } settings)
        {
            return (spec, null);
        }

        var image = spec.Task.Container.Image;
        try
        {
            if (settings.UsesManagerCredentials)
            {
                spec = UpdateRules.WithCredentials(spec, await registries.CredentialsAsync(image, cancellation));
            }

            if (settings.Follows && !image.Contains('@', StringComparison.Ordinal))
            {
                var auth = spec.Task.Container.RegistryAuth is { Length: > 0 } sent ? sent : before?.Task.Container.RegistryAuth ?? "";
                var pinned = await _lookup.AskRegistryAsync(UpdateSettings.TagOf(image), auth, cancellation);
                spec = spec with { Task = spec.Task with { Container = spec.Task.Container with { Image = pinned } } };
            }

            return (spec, null);
        }
        catch (TagLookupException e)
        {
            return (spec, $"image {image} could not be looked up: {e.Message}");
        }
    }

    /// <inheritdoc cref="TagLookup.AskRegistryAsync"/>
    public Task<string> AskRegistryAsync(string image, string auth, CancellationToken cancellation) =>
        _lookup.AskRegistryAsync(UpdateSettings.TagOf(image), auth, cancellation);

    /// <summary>Returns <c>null</c> if the service has no such labels, or invalid ones.</summary>
    internal static UpdateSettings? TrySettings(ServiceSpec spec, out string problem)
    {
        problem = "";
        try
        {
            return UpdateSettings.Of(spec);
        }
        catch (FormatException e)
        {
            problem = e.Message;
            return null;
        }
    }

    /// <param name="looksUp">False only renews the credentials.</param>
    internal async Task<TagCheck> CheckAsync(
        Service asked,
        UpdateSettings settings,
        bool looksUp,
        bool isForced,
        CancellationToken cancellation
    )
    {
        var image = asked.Spec.Task.Container.Image;
        string? auth = null;
        FoundTag? found = null;
        var problem = "";
        try
        {
            auth = settings.UsesManagerCredentials ? await registries.CredentialsAsync(image, cancellation) : null;
            found = looksUp ? await _lookup.FindAsync(asked, auth ?? asked.Spec.Task.Container.RegistryAuth, cancellation) : null;
        }
        catch (TagLookupException e)
        {
            problem = e.Message[..Math.Min(e.Message.Length, MaxProblemLength)];
        }

        return await store.CommitAsync(Decide, nameTaken: null, cancellation, readsOtherObjects: false);

        (StoreTransaction, TagCheck) Decide(StoreView view)
        {
            var stored = view.Service(asked.Id);
            var now = stored.Spec.Task.Container.Image;
            if ((now != image && now != found?.Image) || !Codec.AreEqual(stored.Spec.Annotations, asked.Spec.Annotations))
            {
                // The answer may be older than what somebody else has applied meanwhile.
                return (new StoreTransaction(), new TagCheck(TagOutcome.Failed, "", "the service changed during the check, try again"));
            }

            var renewed = auth is null ? stored : UpdateRules.WithCredentials(stored, auth);
            var (service, check) = Apply(view, renewed, settings, found, problem, isForced);
            if (found is not null && found.Image != now && check.Outcome == TagOutcome.Updating)
            {
                if (AutomaticDeployment.Of(view, service, found) is { } deployment)
                {
                    var transaction = new StoreTransaction();
                    Succession.Begin(view, transaction, deployment, stopsJobs: false);
                    return (transaction.Update(service), check);
                }

                service = UpdateRules.Start(service, found, view.Now);
            }

            // Each write makes the concurrent update of a user fail, so a check without news writes nothing.
            var isSame = Codec.AreEqual(service, stored with { ImageUpdates = stored.ImageUpdates ?? new() });
            return (isSame ? new StoreTransaction() : new StoreTransaction().Update(service), check);
        }
    }

    private (Service, TagCheck) Apply(
        StoreView view,
        Service service,
        UpdateSettings settings,
        FoundTag? found,
        string problem,
        bool isForced
    )
    {
        var updates = (service.ImageUpdates ?? new ImageUpdates()) with { Problem = problem };
        if (found is null)
        {
            // Renewed credentials say nothing about an earlier failure to look up the tag.
            var keepsProblem = problem.Length == 0 && settings.Follows;
            service = service with { ImageUpdates = keepsProblem ? service.ImageUpdates ?? updates : updates };
            return (service, StateOf(service));
        }

        var (now, isNew) = (time.GetUtcNow(), found.Image != service.Spec.Task.Container.Image);
        var managerTag = found.Platforms is null ? "" : UpdateSettings.TagOf(found.Image);
        service = service with { ImageUpdates = updates with { Available = isNew ? found.Image : "", ManagerTag = managerTag } };
        var check = UpdateRules.Judge(service, settings, found.Image, now, isForced);
        return (service, AutomaticDeployment.Judge(view, service, check, isForced));
    }

    private Task<bool> SetHookAsync(string idOrName, byte[] hash, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
            {
                var service = view.Service(idOrName);
                if (hash.Length > 0)
                {
                    FollowedSettings(service);
                }

                var updates = (service.ImageUpdates ?? new ImageUpdates()) with { HookHash = hash };
                return (new StoreTransaction().Update(service with { ImageUpdates = updates }), true);
            },
            nameTaken: null,
            cancellation
        );

    private static UpdateSettings FollowedSettings(Service service) =>
        TrySettings(service.Spec, out var problem) is { Follows: true } settings
            ? settings
            : throw new ControlException(400, problem.Length > 0 ? problem : NotFollowing(service));

    private static string NotFollowing(Service service) =>
        $"service {service.Spec.Annotations.Name} does not follow its tag: add the label {UpdateSettings.Label}=digest";

    private static byte[] HashOf(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));
}
