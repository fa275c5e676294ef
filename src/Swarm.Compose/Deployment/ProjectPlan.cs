using System.Net;
using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Compose.Conversion;
using Swarm.Compose.Mounts;
using Swarm.Compose.Placing;
using Swarm.Compose.Transport;

namespace Swarm.Compose.Deployment;

/// <summary>What a deployment does with the files and the data of a project, and where it places it. Making it changes nothing.</summary>
internal sealed class ProjectPlan
{
    private readonly StackState _state;
    private readonly DeployOptions _options;
    private readonly DataLosses _losses;
    private readonly string? _placement;

    /// <summary>The services of the files that this deployment leaves alone.</summary>
    private readonly HashSet<string> _unselected;

    internal ProjectPlan(Stack stack, StackState state, DeployOptions options)
    {
        (_state, _options) = (state, options);
        var selected = ServiceSelection.Of(stack, options.Services).Services.Select(service => service.Name);
        _unselected = [.. stack.Services.Select(service => service.Name).Except(selected)];
        var plain = new MountPlan(stack, state, adopted: []);
        var keeping = new MountPlan(stack, state, LossesOf(plain).Adoptions());
        var chosen = options.KeepsData ? keeping : plain;
        (Mounts, _losses) = (chosen.Mounts, LossesOf(chosen));
        Remarks.Problems.AddRange(Unforced(_losses.Describe(LossesOf(keeping))));
        Remarks.Warnings.AddRange(_losses.Notes());

        var delivery = new FileDelivery(state, Remarks, options.Forces, (mark, archive) => new ContentMark(archive).Matches(mark));
        var rewritten = chosen.Apply(delivery, Remarks, options.Forces);
        (var placed, _placement) = new OneMachine(rewritten, state, Mounts, Remarks).Place(options.Node);

        // The checks above have seen the whole project.
        Stack = ServiceSelection.Of(placed, options.Services);
        Uploads = delivery.Uploads.FindAll(upload => _unselected.Count == 0 || Selected.Exists(mount => mount.Home.Name == upload.Volume));

        DataLosses LossesOf(MountPlan plan) => new(stack, state, plan.Mounts, options.Prune, _unselected);
    }

    /// <summary>The selected services, with the volumes and secrets that replace their bind mounts.</summary>
    internal Stack Stack { get; }

    internal Remarks Remarks { get; } = new();

    internal List<PlacedMount> Mounts { get; }

    internal List<DataUpload> Uploads { get; }

    internal IEnumerable<PlacedMount> WrittenCopies =>
        _state.Current.Where(mount =>
            mount is { Kind: Model.SourceKind.Undeclared, Home: InCopy } && _state.ContentOf(mount.ContentKey) is { IsWritten: true }
        );

    internal IEnumerable<string> Places => new DataPlaces(_state, Selected).Lines(Uploads.Select(upload => upload.Volume));

    internal string[] LostSecrets => _state.Survey.LostSecrets;

    private List<PlacedMount> Selected => Mounts.FindAll(mount => !_unselected.Contains(mount.Service));

    /// <param name="secrets">Those of the cluster.</param>
    internal static async Task<ProjectPlan> MakeAsync(
        EngineClient client,
        Stack stack,
        IReadOnlyList<Service> deployed,
        IEnumerable<DeployedFile> secrets,
        DeployOptions options,
        CancellationToken cancellation
    )
    {
        var archives =
            from secret in secrets.Where(secret => secret.Labels.GetValueOrDefault(StackLabels.Namespace) == stack.Name)
            let path = secret.Labels.GetValueOrDefault(Model.ProjectLabels.Path)
            where path is not null
            select new SentArchive(secret.Id, secret.Name, path, secret.Labels.GetValueOrDefault(StackLabels.Mark));
        var records = await client.StackRecordsAsync(new(stack.Name, StackState.SourcesOf(stack)), cancellation);
        var state = new StackState(
            stack,
            [.. deployed.Select(service => service.Spec!)],
            [.. archives],
            records ?? new StackRecords([], [], [], [], [], WaitsForVolumes: false),
            new StackPaths([], [], [])
        );
        if (state.Question() is { } question && await client.StackPathsAsync(question, cancellation) is { } survey)
        {
            state = state.With(survey);
        }

        var plan = new ProjectPlan(stack, state, options);
        if (records is null)
        {
            plan.Remarks.Warnings.Add("this engine has no records, so it may keep neither anonymous volumes nor changed copies");
        }

        foreach (var (comparison, problem) in plan.Remarks.Comparisons)
        {
            plan.Compare(comparison.Source, await client.StackPathsAsync(new([], [], [comparison]), cancellation), problem);
        }

        return plan;
    }

    /// <inheritdoc cref="DataLosses.IsSuperseded"/>
    internal bool IsSuperseded(string service) => _losses.IsSuperseded(service);

    /// <summary>Adds the remarks that depend on which tasks the deployment replaces, and where their successors may run.</summary>
    internal void Review(IEnumerable<ServiceChange> changes)
    {
        foreach (var (change, service) in changes.Zip(Stack.Services))
        {
            foreach (var data in (change.Leaves ?? []).Where(data => _state.ContentOf(data.Source) is not { IsEmpty: true }))
            {
                var loss =
                    $"{service.Place}: the task would leave {data.Description}, which cannot move. "
                    + "Keep it there, or save the files with `swarm cp`";
                Remarks.Problems.AddRange(Unforced([loss]));
            }

            foreach (var copy in WrittenCopies.Where(mount => mount.Service == service.Name && change.ReplacesTasks))
            {
                ReviewCopy(copy, service);
            }
        }
    }

    /// <summary>Names the sources to which a task wrote before their new files could arrive.</summary>
    /// <param name="versions">The deployed secrets, by their keys.</param>
    internal async Task<IEnumerable<string>> UndeliveredAsync(
        EngineClient client,
        Dictionary<string, DeployedFile> versions,
        CancellationToken cancellation
    )
    {
        var sent = Selected.FindAll(mount => mount is { Kind: Model.SourceKind.Undeclared, Home: InVolume, Archive: not null });
        ContentQuestion[] questions = [.. sent.Select(mount => new ContentQuestion(mount.ContentKey)).Distinct()];
        if (sent.Count == 0 || await client.StackPathsAsync(new([], [], questions), cancellation) is not { } answers)
        {
            return [];
        }

        return from mount in sent.DistinctBy(mount => mount.ContentKey)
            where
                _state.With(answers).ContentOf(mount.ContentKey) is { IsWritten: true } content
                && content.Version != versions[mount.Archive!].Id
            select Remarks.Choice(mount.Use!, $"the edits of {mount.Source} have not arrived, because a task wrote to it first");
    }

    /// <summary>Returns the table of mounts, and says where the services and their data are.</summary>
    internal async Task<List<string>> DescribeAsync(EngineClient client, bool namesRules, CancellationToken cancellation)
    {
        var mounts = Mounts.UnionBy(_state.Current.Where(mount => mount is { Home: InAnonymous, Mount: null }), KeyOf).ToList();
        mounts.RemoveAll(mount => _unselected.Contains(mount.Service));
        var created = Stack.Services.ExceptBy(_state.Deployed.Select(spec => spec.Name), service => service.Name);
        foreach (var service in created.Where(service => service.Records.ContainsKey(Model.ProjectLabels.KeepsVolumes)))
        {
            var targets = await VolumesOfAsync(client, service.Spec.TaskTemplate!.ContainerSpec!.Image!, cancellation);
            mounts.AddRange(
                targets.Select(target => PlacedMount.Of(service.Spec, new Mount { Type = "volume", Target = target }, _state.Project))
            );
        }

        var table = new MountTable(_state).Lines(Stack, [.. mounts.DistinctBy(KeyOf)], namesRules);
        return [.. table.Concat(Places).Append(_placement).OfType<string>()];

        static (string, string) KeyOf(PlacedMount mount) => (mount.Service, mount.Point);
    }

    private static async Task<string[]> VolumesOfAsync(EngineClient client, string image, CancellationToken cancellation)
    {
        try
        {
            var config = (await client.JsonAsync(HttpMethod.Get, $"/images/{ApiPath.Segments(image)}/json", cancellation)).GetProperty(
                "Config"
            );
            var hasVolumes = config.TryGetProperty("Volumes", out var volumes) && volumes.ValueKind == JsonValueKind.Object;
            return hasVolumes ? [.. volumes.EnumerateObject().Select(volume => volume.Name)] : [];
        }
        catch (EngineClientException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.Forbidden)
        {
            return [MountTable.UnknownTarget];
        }
    }

    /// <summary>A node that has shown a source must also compare it.</summary>
    private void Compare(string source, StackPaths? answers, Func<string, string, string> problem)
    {
        var holders = _state.HoldersOf(source);
        foreach (var node in _state.Survey.Nodes.Where(node => node.HasAnswered && (holders.Length == 0 || holders.Contains(node.Name))))
        {
            var contents = answers?.Nodes.Where(again => again.Name == node.Name).SelectMany(again => again.Contents ?? []).ToList() ?? [];
            if (contents.Find(content => content.Extra is not null) is { } extra)
            {
                Remarks.Problems.Add(problem(Model.TerminalText.Printable(extra.Extra!), node.Name));
                return;
            }

            if (contents.Count == 0 && node.Existing.Contains(source))
            {
                Remarks.Problems.AddRange(Unforced([$"node {node.Name} has not compared {source} with the project. Deploy again"]));
            }
        }
    }

    private void ReviewCopy(PlacedMount copy, StackService service)
    {
        var text = $"{service.Place}: tasks have written to their copies of {copy.Source}, which the new tasks do not get";
        var next = Mounts.Find(mount => mount.Service == copy.Service && mount.Point == copy.Point);
        if (
            next is { Kind: Model.SourceKind.Undeclared, Home: InCopy, Use: { } use }
            && Mounts.TrueForAll(mount => mount.Source != next.Source || mount.Spec.IsSingle())
        )
        {
            var files = _state.OnClient(use.Path!).IsFile ? copy.Point : $"{copy.Point}/.";
            var remedy =
                $"To keep that, fetch it with `swarm cp {copy.Service}:{files} {use.Path!.Full}`, "
                + $"and write {use.LineFor(Model.SourceKind.Data)}. "
                + $"Otherwise write {use.LineFor(Model.SourceKind.Files)}";
            Remarks.Problems.AddRange(Unforced([$"{text}. {remedy}"]));
        }
        else
        {
            Remarks.Warnings.Add($"{text}. They are set aside, and `swarm doctor` says where");
        }
    }

    private IEnumerable<string> Unforced(IEnumerable<string> losses) =>
        _options.Forces ? [] : losses.Select(loss => $"{loss}. --force deploys anyway");
}
