using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Simulation.Alerts;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Deployments;

/// <summary>A cluster in which version 1 of the <see cref="Shop"/> has been deployed.</summary>
public abstract class DeploymentTest : AlertTest
{
    private protected DeploymentTest()
    {
        Assert.Equal(DeploymentOutcome.Completed, Release(new Shop(1)).Outcome);
        Run(10);
    }

    private protected List<Deployment> History => World.Store.View.DeploymentsOf(Shop.Name);

    private protected List<SwarmTask> JobTasks =>
        [.. Tasks.Where(task => task.ServiceName == Shop.Migration).OrderBy(task => task.Meta.CreatedAt)];

    private protected Deployment Begin(Shop files, bool stopsJobs = false) =>
        User.Deploy(new(Shop.Name, files.Specs) { StopsJobs = stopsJobs })!;

    private protected Deployment Release(Shop files) => End(Begin(files));

    private protected Deployment Release(StackRelease release) => End(User.Deploy(release)!);

    private protected Deployment Now(Deployment begun) => World.Store.View.Deployments.Find(begun.Id)!;

    private protected Deployment End(Deployment begun)
    {
        var hasEnded = World.Run(TimeSpan.FromMinutes(5), () => Now(begun).Outcome != DeploymentOutcome.Running);
        Assert.True(hasEnded, string.Join('\n', Now(begun).Steps));
        return Now(begun);
    }

    private protected static DeploymentStep StepOf(Deployment deployment, string name) =>
        deployment.Steps.Single(step => step.Name == name);

    private protected static void AssertRefused(string reason, Action request) =>
        Assert.Contains(reason, Assert.Throws<ControlException>(request).Message, StringComparison.Ordinal);

    private protected void AssertImages(string web, string worker)
    {
        Assert.Equal([web], ImagesOf(Shop.Web));
        Assert.Equal([worker], ImagesOf(Shop.Worker));
    }

    private protected IEnumerable<string> ImagesOf(string service) =>
        Serving.Where(task => task.ServiceName == service).Select(task => task.Spec.Container.Image).Distinct();
}
