using Swarm.Api.Membership;
using Swarm.Api.Secrets;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Deployments.Files;
using Swarm.Store;

namespace Swarm.Api.Stacks;

/// <summary>Reads the secrets and configs of a deployment, and says which versions it uses and which go.</summary>
internal static class DeploymentFiles
{
    /// <param name="files">Is <c>null</c> for a client that creates and removes the versions itself, as one of 1.4 does.</param>
    internal static async Task<(Model.Deployment? Deployment, ChosenVersion[] Versions)> DeployAsync(
        ManagerAccess access,
        DeploymentControl control,
        StackRelease release,
        DeployedFiles? files,
        CancellationToken cancellation
    )
    {
        if (files is null)
        {
            return (await control.DeployAsync(release, cancellation), []);
        }

        var (deployment, chosen) = await new FileControl(access.Store, access.Ids).DeployAsync(
            release,
            [.. Read(PayloadKind.Secret, files.Secrets), .. Read(PayloadKind.Config, files.Configs)],
            files.Prune,
            complete => control.DeployAsync(complete, cancellation),
            cancellation
        );
        return (deployment, [.. chosen.Select(file => new ChosenVersion(file.Asked.Kind.Name, file.Asked.Reference, file.Id, file.Name))]);
    }

    /// <param name="view">The state after a rehearsal.</param>
    internal static string[] UnusedAfter(StoreView before, StoreView view, UsedVersions used)
    {
        return [.. Of(PayloadKind.Secret, used.Secrets), .. Of(PayloadKind.Config, used.Configs)];

        IEnumerable<string> Of(PayloadKind kind, string[]? names) =>
            FileRules
                .UnusedAfter(before, view, kind, used.Stack ?? "", [.. (names ?? []).OfType<string>()], used.Prune, used.Removed ?? [])
                .Select(name => $"{kind.Name} {name}");
    }

    private static IEnumerable<AskedFile> Read(PayloadKind kind, FileVersion[]? files) =>
        (files ?? []).Select(file =>
            file switch
            {
                { Reference: { } name, ID: null, Content: { } spec } => new AskedFile(
                    kind,
                    name,
                    null,
                    SecretEndpoints.ReadSecret(spec).Spec
                ),
                { Reference: { } name, ID: { } id, Content: null } => new AskedFile(kind, name, id, null),
                _ => throw EngineException.BadRequest($"each {kind.Name} needs a reference, and either an id or content"),
            }
        );
}
