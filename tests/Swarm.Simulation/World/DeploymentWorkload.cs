using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Simulation.Checks;

namespace Swarm.Simulation.World;

/// <summary>Deploys a stack without waiting, with jobs that are slow, fail or hang, between rollbacks and elections.</summary>
internal sealed class DeploymentWorkload(SimulatedCluster world)
{
    /// <summary>A database, a slow job and two rolling updates, one after the other.</summary>
    private static readonly TimeSpan MaxDeployment = TimeSpan.FromMinutes(4);

    private readonly Operator _user = new(world);
    private readonly Random _random = world.Random;
    private readonly DeploymentLaws _laws = world.Checks.Deployments!;
    private Shop _files = new(Version: 1);

    internal List<string> Log { get; } = [];

    internal void Begin()
    {
        world.IsFaulty = false;
        world.Run(TimeSpan.FromSeconds(1));
        Deploy(_random.Next(4) == 0 ? NextFiles() : _files);
        Wait();
    }

    internal void Step()
    {
        Action step = _random.Next(14) switch
        {
            < 6 => () => Deploy(NextFiles(), stopsJobs: _random.Next(6) == 0),
            6 or 7 => () => Deploy(_files),
            8 or 9 => () => RollBack(to: null),
            10 => () => RollBack(to: 1 + _random.Next(6)),
            11 when _user.Service(Shop.Web) is not null => () =>
                Do("scale", () => _user.Update(Shop.Web, spec => spec with { Replicas = Pick<ulong>(1, 2, 3) })),
            _ => Elect,
        };
        step();
        Wait();
    }

    /// <summary>Whatever has happened, a sound release completes, and deploying it again changes nothing.</summary>
    internal void Repair()
    {
        var sound = new Shop(Version: 100);
        var last = Deploy(sound, stopsJobs: true)!;
        world.Run(MaxDeployment, () => Now(last).Outcome != DeploymentOutcome.Running);
        Assert.True(Now(last).Outcome == DeploymentOutcome.Completed, $"{Now(last)}\n{string.Join('\n', Now(last).Steps)}");
        Assert.Null(Deploy(sound));
    }

    private Deployment Now(Deployment begun) => world.Store.View.Deployments.Find(begun.Id)!;

    /// <summary>There are few versions, so that they return.</summary>
    private Shop NextFiles() =>
        new(Version: 1 + _random.Next(4))
        {
            DatabaseImage = _random.Next(6) == 0 ? Pick($"{SimulatedImages.Slow}:1", "database:1", "database:2") : _files.DatabaseImage,
            JobImage = Pick(
                "job",
                "job",
                "job",
                SimulatedImages.LongJob,
                SimulatedImages.LongJob,
                SimulatedImages.FailingJob,
                SimulatedImages.EndlessJob,
                SimulatedImages.Missing
            ),
            Retries = Pick(RestartCondition.OnFailure, RestartCondition.None),
            WebImage = Pick("image", "image", "image", SimulatedImages.Slow, SimulatedImages.Crashing, SimulatedImages.Unhealthy),
            Replicas = Pick<ulong>(2, 2, 3),
            OnFailure = Pick(FailureAction.Rollback, FailureAction.Rollback, FailureAction.Pause),
        };

    private Deployment? Deploy(Shop files, bool stopsJobs = false)
    {
        (_files, _laws.StopsJobs) = (files, stopsJobs);
        Log.Add($"{world.Time.Elapsed} deploy {files}{(stopsJobs ? " --stop-jobs" : "")}");
        var deployment = _user.Deploy(new(Shop.Name, files.Specs) { StopsJobs = stopsJobs });
        Log.Add($"  is deployment {deployment?.Number}");
        _laws.OnCommand(deployment, files.Specs);
        return deployment;
    }

    private void RollBack(int? to)
    {
        _laws.StopsJobs = false;
        Do($"roll back {to}", () => Log.Add($"  is deployment {_user.RollBackStack(Shop.Name, to).Number}"));
    }

    /// <summary>The deposed leader's last commits arrive late.</summary>
    private void Elect()
    {
        Log.Add($"{world.Time.Elapsed} election");
        world.CommitLag = TimeSpan.FromMilliseconds(Pick(0, 300, 2000));
        world.Run(TimeSpan.FromMilliseconds(_random.Next(3000)));
        world.Lead(-1);
        world.Run(TimeSpan.FromMilliseconds(_random.Next(1500)));
        world.Lead(_random.Next(3));
        world.CommitLag = TimeSpan.Zero;
    }

    private void Wait() => world.Run(TimeSpan.FromMilliseconds(_random.Next(Pick(20, 500, 5000, 20_000, 60_000, 90_000))));

    private void Do(string what, Action act)
    {
        Log.Add($"{world.Time.Elapsed} {what}");
        try
        {
            act();
        }
        catch (ControlException refusal)
        {
            Log.Add($"  refused: {refusal.Message}");
        }
    }

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];
}
