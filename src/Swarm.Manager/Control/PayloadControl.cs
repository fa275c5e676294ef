using System.Text.RegularExpressions;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Inventory;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Security.Certificates;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>
/// Implements user requests that change secrets or configs. Each call is one transaction; errors use Docker's texts.
/// </summary>
public sealed partial class PayloadControl(IObjectStore store, IdSource ids, PayloadKind kind)
{
    private const int MaxNameLength = 64;

    /// <summary>The only supported template language.</summary>
    private const string Golang = "golang";

    /// <summary>Creates the object and returns its id.</summary>
    /// <exception cref="ControlException">The request was rejected.</exception>
    public Task<string> CreateAsync(PayloadSpec spec, CancellationToken cancellation)
    {
        Check(spec);
        return store.CommitAsync(
            view =>
            {
                if (kind.FindByName(view, spec.Annotations.Name) is not null)
                {
                    throw NameTaken(spec);
                }

                var record = kind.New(ids.NextId(), spec);
                CheckCertificate(record);
                AccessRules.EnsureClosesNoSite(view, record);
                return (new StoreTransaction().Create(record), record.Id);
            },
            () => NameTaken(spec),
            cancellation
        );
    }

    /// <summary>Updates the labels. The value of a secret or config never changes.</summary>
    /// <param name="version">The version on which the user based the request.</param>
    /// <param name="data">
    /// The value, which must equal the stored one; <c>null</c> if the request contains none, which is not the same as
    /// an empty one.
    /// </param>
    /// <exception cref="ControlException">The request was rejected.</exception>
    public Task UpdateAsync(string idOrName, long version, Annotations annotations, byte[]? data, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
            {
                var record = view.Payload(kind, idOrName);
                if (record.Annotations.Name != annotations.Name || (data is not null && !data.AsSpan().SequenceEqual(record.Data)))
                {
                    throw ControlException.Invalid("only updates to Labels are allowed");
                }

                Commits.EnsureVersion(record.Meta.Version, version);
                var updated = record.WithAnnotations(record.Annotations with { Labels = annotations.Labels });
                CheckCertificate(updated);
                return (new StoreTransaction().Update(updated), updated);
            },
            nameTaken: null,
            cancellation
        );

    /// <exception cref="ControlException">The object does not exist or is used by services.</exception>
    public Task RemoveAsync(string idOrName, CancellationToken cancellation) => RemoveAsync(idOrName, force: false, cancellation);

    /// <param name="force">Also removes sent files that only earlier revisions need.</param>
    public Task RemoveAsync(string idOrName, bool force, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
            {
                var record = view.Payload(kind, idOrName);
                var users = view
                    .Services.Where(one => !one.PendingDelete && Uses(one.Spec, record))
                    .Select(one => one.Spec.Annotations.Name)
                    .ToList();
                if (users.Count > 0)
                {
                    throw ControlException.Invalid(
                        $"{kind.Name} '{record.Annotations.Name}' is in use by the following "
                            + $"service{(users.Count == 1 ? "" : "s")}: {string.Join(", ", users)}"
                    );
                }

                var mounter = RollbackNeeds.UserOf(view, spec => kind.References(spec.Container).Any(one => one.Id == record.Id));
                var site = record is Secret ? RollbackNeeds.SiteOf(view, record.Annotations.Name) : null;
                if ((mounter ?? site) is { } user)
                {
                    throw ControlException.Invalid(
                        $"{kind.Name} '{record.Annotations.Name}' is in use by the following service: {user.Spec.Annotations.Name}, "
                            + "until its update has completed"
                    );
                }

                if (!force && new DataInventory(view).Files().FirstOrDefault(item => item.Id == record.Id) is { IsNeeded: true } files)
                {
                    throw ControlException.Invalid(
                        $"{kind.Name} '{record.Annotations.Name}' has the {files.Description}, which a rollback needs: use --force"
                    );
                }

                return (new StoreTransaction().Delete(record), record);
            },
            nameTaken: null,
            cancellation
        );

    [GeneratedRegex(@"^[a-zA-Z0-9]+(?:[a-zA-Z0-9\-_.]*[a-zA-Z0-9])?\z", RegexOptions.NonBacktracking)]
    private static partial Regex Name();

    private bool Uses(ServiceSpec spec, IPayload record) =>
        kind.References(spec.Task.Container).Any(reference => reference.Id == record.Id)
        || (record is Secret && AccessLabels.NamesSecret(spec, record.Annotations.Name));

    private void Check(PayloadSpec spec)
    {
        var name = spec.Annotations.Name;
        if (name.Length == 0)
        {
            throw ControlException.Invalid("name must be provided");
        }

        if (name.Length > MaxNameLength || !Name().IsMatch(name))
        {
            throw ControlException.Invalid(
                "invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end character must be [a-zA-Z0-9]"
            );
        }

        if (spec.Driver is not null)
        {
            throw ControlException.NotSupported($"{kind.Name} {name}: drivers are not supported: omit the driver and provide the value");
        }

        if (spec.Data.Length == 0 || spec.Data.Length >= kind.MaxSize)
        {
            throw ControlException.Invalid($"{kind.Name} data must be larger than 0 and less than {kind.MaxSize} bytes");
        }

        if (spec.Templating is { } templating)
        {
            CheckTemplate(name, templating.Name, spec.Data);
        }
    }

    private static void CheckCertificate(IPayload record)
    {
        if (record is Secret secret && SiteCertificate.IsLabelled(secret) && SiteCertificate.TryRead(secret, out var problem) is null)
        {
            throw ControlException.Invalid($"secret {secret.Annotations.Name} has the label {SiteCertificate.Label}: {problem}");
        }
    }

    /// <summary>
    /// Validates the template when the object is created, where the user can still fix it. In Docker, the tasks fail
    /// instead.
    /// </summary>
    private void CheckTemplate(string name, string language, byte[] data)
    {
        if (language != Golang)
        {
            throw ControlException.Invalid($"{kind.Name} {name}: unsupported template driver \"{language}\": use {Golang}");
        }

        try
        {
            Template.Parse(Template.TextOf(data), TaskTemplate.PayloadFunctions.Contains);
        }
        catch (TemplateException e)
        {
            throw ControlException.Invalid($"{kind.Name} {name}: {e.Message}");
        }
    }

    private ControlException NameTaken(PayloadSpec spec) =>
        ControlException.AlreadyExists($"{kind.Name} {spec.Annotations.Name} already exists");
}
