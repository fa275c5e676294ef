using System.Collections.Immutable;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Deployments.Files;

/// <summary>A secret or config of a deployment: either a version that the client has found, or content.</summary>
/// <param name="Reference">The name by which the deployment's specs refer to it.</param>
/// <param name="Content">It has the name of the first version.</param>
public sealed record AskedFile(PayloadKind Kind, string Reference, string? Id, PayloadSpec? Content);

/// <summary>The version that a deployment uses for a file.</summary>
public sealed record ChosenFile(AskedFile Asked, string Id, string Name)
{
    /// <summary>Whether the request has created the version, or has taken it out of retirement.</summary>
    internal bool IsIntroduced { get; init; }
}

/// <summary>Gives a deployment the versions of its secrets and configs, and retires those that it replaces.</summary>
public sealed class FileControl(IObjectStore store, IdSource ids)
{
    /// <summary>The status that asks a client for the content of a version which is gone.</summary>
    private const int Gone = 410;

    private const int Conflict = 409;

    /// <summary>From this status on, an error does not say whether the deployment was recorded.</summary>
    private const int ServerError = 500;

    /// <param name="prunes">Whether entries that have left the compose files go too.</param>
    /// <param name="record">Records the release. It must refuse one that names a version which does not exist.</param>
    /// <exception cref="ControlException">The request was rejected.</exception>
    public async Task<(Deployment? Deployment, List<ChosenFile> Versions)> DeployAsync(
        StackRelease release,
        IReadOnlyList<AskedFile> files,
        bool prunes,
        Func<StackRelease, Task<Deployment?>> record,
        CancellationToken cancellation
    )
    {
        List<ChosenFile> introduced = [];
        try
        {
            var (deployment, chosen) = await RecordAsync(release, files, record, introduced, cancellation);

            // The deployment is recorded, so a client that leaves now must not keep the old versions alive.
            await ConfirmAsync(deployment, chosen);
            await RetireAsync(release.Stack, [.. chosen.Select(file => file.Id)], prunes, CancellationToken.None);
            return (deployment, chosen);
        }
        catch (ControlException e) when (e.Status < ServerError)
        {
            // Only the leader can remove a version without taking it from a deployment that is recorded at the same time.
            foreach (var file in introduced)
            {
                await MarkAsync(file, isRetired: true, (view, version) => !FileRules.IsDeployed(view, file.Asked.Kind, version));
            }

            throw;
        }
    }

    /// <param name="introduced">Receives the versions that are only there for this request.</param>
    private async Task<(Deployment? Deployment, List<ChosenFile> Versions)> RecordAsync(
        StackRelease release,
        IReadOnlyList<AskedFile> files,
        Func<StackRelease, Task<Deployment?>> record,
        List<ChosenFile> introduced,
        CancellationToken cancellation
    )
    {
        for (var attempt = 1; ; attempt++)
        {
            await store.ReadAsync(cancellation);
            List<ChosenFile> chosen = [];
            foreach (var file in files)
            {
                var version = await ChooseAsync(release.Stack, file, cancellation);
                chosen.Add(version);
                if (version.IsIntroduced)
                {
                    introduced.Add(version);
                }
            }

            try
            {
                return (await record(release with { Services = [.. release.Services.Select(spec => Using(spec, chosen))] }), chosen);
            }
            catch (ControlException) when (attempt < Commits.MaxAttempts && chosen.Exists(IsGone))
            {
                // Another deployment has retired it meanwhile. A large archive goes with its secret, so only the client has it.
                if (chosen.Find(file => IsGone(file) && IsKeyOfArchive(file.Asked)) is { } archive)
                {
                    throw Lost(archive.Asked);
                }
            }
        }
    }

    /// <summary>A refused request may have retired a version that this one had chosen too. The last deployment's choice holds.</summary>
    private async Task ConfirmAsync(Deployment? deployment, List<ChosenFile> chosen)
    {
        foreach (var file in chosen.Where(file => file.Asked.Kind.Find(store.View, file.Id) is { } found && FileRules.IsRetired(found)))
        {
            await MarkAsync(file, isRetired: false, (view, _) => IsLast(view));
        }

        bool IsLast(StoreView view) => deployment is not null && view.DeploymentsOf(deployment.Stack).LastOrDefault()?.Id == deployment.Id;
    }

    private async Task MarkAsync(ChosenFile file, bool isRetired, Func<StoreView, IPayload, bool> applies)
    {
        await store.CommitAsync(view => (Decide(view), true), nameTaken: null, CancellationToken.None);

        StoreTransaction Decide(StoreView view) =>
            file.Asked.Kind.Find(view, file.Id) is { } found && applies(view, found) ? Marking(found, isRetired) : new StoreTransaction();
    }

    private static ControlException Lost(AskedFile file) =>
        new(Gone, $"{file.Kind.Name} {file.Reference} was removed during the deployment: deploy again");

    private static bool IsKeyOfArchive(AskedFile file) => file.Content?.Annotations.Labels.ContainsKey(ProjectLabels.Blob) == true;

    private static ServiceSpec Using(ServiceSpec spec, List<ChosenFile> chosen)
    {
        var (container, labels) = (spec.Task.Container, spec.Annotations.Labels);
        if (Find(PayloadKind.Secret, labels.GetValueOrDefault(AccessLabels.SiteUsers)) is { } users)
        {
            labels = labels.SetItem(AccessLabels.SiteUsers, users.Name);
        }

        container = container with { Secrets = ReferencesOf(PayloadKind.Secret), Configs = ReferencesOf(PayloadKind.Config) };
        return spec with { Annotations = spec.Annotations with { Labels = labels }, Task = spec.Task with { Container = container } };

        ChosenFile? Find(PayloadKind kind, string? name) => chosen.Find(file => file.Asked.Kind == kind && file.Asked.Reference == name);

        ImmutableArray<FileReference> ReferencesOf(PayloadKind kind) =>
            [
                .. kind.References(spec.Task.Container)
                    .Select(one => Find(kind, one.Name) is { } file ? one with { Id = file.Id, Name = file.Name } : one),
            ];
    }

    private static StoreTransaction Marking(IPayload version, bool isRetired)
    {
        var labels = version.Annotations.Labels;
        labels = isRetired ? labels.SetItem(ProjectLabels.Retired, "true") : labels.Remove(ProjectLabels.Retired);
        return new StoreTransaction().Update(version.WithAnnotations(version.Annotations with { Labels = labels }));
    }

    private bool IsGone(ChosenFile file) => file.Asked.Kind.Find(store.View, file.Id) is null;

    private async Task<ChosenFile> ChooseAsync(string stack, AskedFile file, CancellationToken cancellation)
    {
        if (file.Content is not { } content)
        {
            return await ReuseAsync(file, file.Kind.Find(store.View, file.Id ?? "") ?? throw Lost(file), cancellation);
        }

        var labels = content.Annotations.Labels;
        if (labels.GetValueOrDefault(StackName.Label) != stack || labels.GetValueOrDefault(ProjectLabels.Key) is not { } key)
        {
            throw ControlException.Invalid($"each {file.Kind.Name} needs the labels {StackName.Label}={stack} and {ProjectLabels.Key}");
        }

        var names = new VersionNames(content.Annotations.Name, key);
        for (var attempt = 1; ; attempt++)
        {
            var view = await store.ReadAsync(cancellation);
            var same = FileRules
                .VersionsOf(view, file.Kind, stack)
                .Where(one => NumberOf(one) > 0 && one.Data.AsSpan().SequenceEqual(content.Data))
                .MaxBy(NumberOf);
            if (same is not null)
            {
                return await ReuseAsync(file, same, cancellation);
            }

            var name = names.After(file.Kind.All(view).Select(NumberOf));
            var wasFree = file.Kind.FindByName(view, name) is null;
            try
            {
                var version = content with { Annotations = content.Annotations with { Name = name } };
                var id = await new PayloadControl(store, ids, file.Kind).CreateAsync(version, cancellation);
                return new(file, id, name) { IsIntroduced = true };
            }
            catch (ControlException e) when (e.Status == Conflict && wasFree && attempt < Commits.MaxAttempts)
            {
                // Another deployment has taken the number, perhaps with the same content.
            }
        }

        int NumberOf(IPayload one) => names.NumberOf(one.Annotations.Name, FileRules.KeyOf(one));
    }

    private async Task<ChosenFile> ReuseAsync(AskedFile file, IPayload version, CancellationToken cancellation)
    {
        if (FileRules.IsRetired(version))
        {
            await store.CommitAsync(
                view => (file.Kind.Find(view, version.Id) is { } found ? Marking(found, isRetired: false) : new StoreTransaction(), true),
                nameTaken: null,
                cancellation
            );
        }

        return new(file, version.Id, version.Annotations.Name) { IsIntroduced = FileRules.IsRetired(version) };
    }

    /// <summary>Each version has a transaction of its own, because one config may fill most of a log entry.</summary>
    private async Task RetireAsync(string stack, HashSet<string> chosen, bool prunes, CancellationToken cancellation)
    {
        foreach (var kind in FileRules.Kinds)
        {
            foreach (var id in FileRules.Replaced(store.View, kind, stack, chosen, prunes).Select(version => version.Id))
            {
                await store.CommitAsync(view => (Retiring(view, kind, id), true), nameTaken: null, cancellation);
            }
        }

        StoreTransaction Retiring(StoreView view, PayloadKind kind, string id) =>
            FileRules.Replaced(view, kind, stack, chosen, prunes).Find(version => version.Id == id) is { } replaced
                ? Marking(replaced, isRetired: true)
                : new StoreTransaction();
    }
}
