using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Team;

/// <summary>A client that runs one command after another. Between the calls of a command, time passes and the other client acts.</summary>
internal sealed class TeamClient(string name, SimulatedCluster world, TeamWorkload team)
{
    private readonly Operator _user = new(world);
    private readonly Random _random = world.Random;
    private IEnumerator<string>? _command;
    private Awaited? _awaited;

    /// <summary>Whether the deployment that it follows has just ended.</summary>
    internal bool HasNews => _awaited is { } awaited && Find(awaited.Deployment) is not { Outcome: DeploymentOutcome.Running };

    /// <summary>Makes the next call. Who waits for a deployment sometimes gives that up.</summary>
    internal void Act()
    {
        if (_awaited is not null && _random.Next(4) > 0)
        {
            return;
        }

        _awaited = null;
        _command ??= NextCommand().GetEnumerator();
        var goesOn = false;
        team.Do(name, () => (goesOn = _command.MoveNext()) ? _command.Current : "is done");
        _command = goesOn ? _command : null;
    }

    /// <summary>Judges a success, or answers a failure as a script with `deploy || rollback` would.</summary>
    internal void ReadNews()
    {
        var (awaited, ended) = (_awaited!, Find(_awaited!.Deployment));
        _awaited = null;
        if (ended?.Outcome == DeploymentOutcome.Completed)
        {
            TeamLaws.AssertRuns(world.Store.View, awaited.Images, name);
        }
        else if (awaited.UsesRecipe)
        {
            team.Do(name, () => RollBack(number: null, to: null, meant: [awaited.Deployment.Number]));
        }
    }

    /// <summary>Deploys what it builds. Returns the deployment when its calls are over.</summary>
    internal Deployment? DeploySoundFiles()
    {
        foreach (var call in Deploy(TeamFiles.Sound, holdsBuilds: true, release => release with { StopsJobs = true }))
        {
            team.Do(name, () => call);
        }

        return _awaited?.Deployment;
    }

    private Deployment? Find(Deployment begun) => world.Store.View.Deployments.Find(begun.Id);

    private IEnumerable<string> NextCommand() =>
        _random.Next(8) switch
        {
            < 4 => Deploy(TeamFiles.Any(_random), holdsBuilds: true, WithAnyFlags),
            < 7 => Deploy(TeamFiles.Any(_random), holdsBuilds: false, WithAnyFlags),
            _ => RollBackOnThePage(),
        };

    private StackRelease WithAnyFlags(StackRelease release) =>
        release with
        {
            Services = [.. release.Services.Skip(_random.Next(5) == 0 ? 1 : 0)],
            StopsJobs = _random.Next(4) == 0,
            RollsBackOnFailure = _random.Next(3) == 0,
            AllowsRejected = _random.Next(2) == 0,
        };

    /// <param name="holdsBuilds">Whether the deployment builds. Otherwise `swarm build` does, and the deployment names tags.</param>
    private IEnumerable<string> Deploy(TeamFiles files, bool holdsBuilds, Func<StackRelease, StackRelease> withFlags)
    {
        var (specs, manager) = (files.Specs, team.AnyManager());
        Dictionary<string, (string Digest, string Image)> built = [];
        foreach (var tag in specs.Select(ImageOf).Where(image => !image.Contains(':')).Distinct())
        {
            var digest = team.Build(manager, tag);
            built[tag] = (digest, holdsBuilds ? manager.Hold(tag, digest) : tag);
        }

        yield return $"has built {string.Join(", ", built.Select(one => $"{one.Key} {one.Value.Digest}"))} on {manager.Machine.Id}";

        manager = team.AnyManager();
        var release = withFlags(new(Shop.Name, specs) { Removed = _user.Service(TeamFiles.Search) is { } old ? [old.Id] : [] });
        var images = release.Services.ToDictionary(spec => spec.Annotations.Name, Meant);
        var deployment = _user.Deploy(release with { Services = manager.Pin([.. release.Services.Select(Named)]) });
        _awaited = deployment is null ? null : new(deployment, images, UsesRecipe: !release.RollsBackOnFailure && _random.Next(2) == 0);
        yield return $"deploys {files} through {manager.Machine.Id} as {deployment?.Number}, {release}";

        string Meant(ServiceSpec spec)
        {
            var tag = ImageOf(spec);
            return built.TryGetValue(tag, out var own) ? $"{tag}:latest@{(holdsBuilds ? own.Digest : team.LastBuilds[tag])}" : tag;
        }

        ServiceSpec Named(ServiceSpec spec) =>
            holdsBuilds && built.TryGetValue(ImageOf(spec), out var own)
                ? Operator.WithLabel(Operator.WithImage(spec, own.Image), ProjectLabels.Built, "true")
                : spec;

        static string ImageOf(ServiceSpec spec) => spec.Task.Container.Image;
    }

    private IEnumerable<string> RollBackOnThePage()
    {
        var history = world.Store.View.DeploymentsOf(Shop.Name);
        var to = _random.Next(3) == 0 ? 1 + _random.Next(4) : (int?)null;
        var shown = to is null
            ? [UndoChoice.InEffect(history)?.Number ?? 0]
            : history.Select(one => one.Number).Where(one => one > to).ToList();
        yield return $"previews the rollback of {string.Join(", ", shown)}";
        yield return RollBack(shown.LastOrDefault(), to, shown);
    }

    private string RollBack(int? number, int? to, List<int> meant)
    {
        var rollback = _user.RollBackStack(Shop.Name, to, number);
        TeamLaws.AssertUndoesOnly(rollback, meant, name);
        return $"undoes {string.Join(", ", rollback.Undoes)} as {rollback.Number}";
    }

    /// <param name="Images">What the client means each service to run.</param>
    private sealed record Awaited(Deployment Deployment, Dictionary<string, string> Images, bool UsesRecipe);
}
