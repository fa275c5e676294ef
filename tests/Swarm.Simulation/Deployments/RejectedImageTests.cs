using Swarm.Manager.Control;
using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Deployments;

public sealed class RejectedImageTests : DeploymentTest
{
    [Fact]
    public void Rejected_digest_returns_only_on_request()
    {
        Release(Pinned(web: Built("image", 2), worker: "image:1"));
        End(User.RollBackStack(Shop.Name));
        AssertRefused("--allow-rejected", () => User.Deploy(Pinned(web: Built("image", 2), worker: "image:1")));
        AssertRefused("service shop_worker would get", () => User.Deploy(Pinned(web: "image:1", worker: Built("other", 2))));

        Release(Pinned(web: Built("image", 2), worker: "image:1") with { AllowsRejected = true });
        Release(Pinned(web: Built("image", 3), worker: "image:1"));
        Assert.Equal(DeploymentOutcome.Completed, Release(Pinned(web: Built("image", 2), worker: "image:1")).Outcome);
    }

    [Theory]
    [InlineData(FailureAction.Rollback)]
    [InlineData(FailureAction.Pause)]
    public void Image_that_only_went_back_with_another_is_not_rejected(FailureAction onFailure)
    {
        var bad = Pinned(web: Built(SimulatedImages.Unhealthy, 2), worker: Built("image", 4), onFailure);
        Release(bad with { RollsBackOnFailure = true });
        End(History[^1]);
        AssertImages("image:1", "image:1");

        AssertRefused("service shop_web would get", () => User.Deploy(bad));
        Assert.Equal(DeploymentOutcome.Completed, Release(Pinned(Built("image", 3), Built("image", 4), onFailure)).Outcome);
    }

    [Fact]
    public void Image_of_canaries_that_another_failure_has_stopped_is_not_rejected()
    {
        Release(WithCanary(Pinned(web: Built("image", 2), worker: Built(SimulatedImages.Unhealthy, 3)), FailureAction.Pause));
        Assert.Equal(["image:1"], ImagesOf(Shop.Web));
        Assert.NotNull(User.Deploy(WithCanary(Pinned(web: Built("image", 2), worker: Built("image", 4)), FailureAction.Pause)));

        static StackRelease WithCanary(StackRelease release, FailureAction ofWorker)
        {
            var (web, worker) = (release.Services[2], release.Services[3]);
            worker = worker with { Update = worker.Update! with { FailureAction = ofWorker } };
            return release with { Services = [.. release.Services.Take(2), Operator.WithLabel(web, "swarm.update.canary", "1"), worker] };
        }
    }

    private static string Built(string name, int build) => $"{name}:latest@sha256:{build:D64}";

    private static StackRelease Pinned(string web, string worker, FailureAction onFailure = FailureAction.Rollback)
    {
        var specs = new Shop(1) { OnFailure = onFailure }.Specs;
        return new(Shop.Name, [.. specs[..2], Operator.WithImage(specs[2], web), Operator.WithImage(specs[3], worker)]);
    }
}
