using System.Reflection;
using Swarm.Manager.Inventory;
using Swarm.Manager.Operations.Images;
using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Team;

/// <summary>A manager to which clients send their builds and deployments. It runs the product's code on a simulated engine.</summary>
internal sealed class TeamManager
{
    private readonly SimulatedCluster _world;
    private readonly Operator _user;
    private readonly SimulatedEngine _engine = new();
    private readonly TagRecorder _recorder;
    private readonly ClusterImages _images;

    internal TeamManager(SimulatedCluster world, Machine machine, List<TeamManager> all)
    {
        (_world, _user, Machine) = (world, new(world), machine);
        var nodes = DispatchProxy.Create<INodeWorkClient, ImageCalls>();
        ((ImageCalls)nodes).Managers = all;
        _recorder = new(world.Store, nodes, world.RequestClock, machine.Id, _engine);
        _images = new(world.Store, nodes, world.RequestClock, _recorder);
    }

    internal Machine Machine { get; }

    internal void Build(string tag, string digest)
    {
        _engine.Build(tag, digest);
        Assert.Null(_user.Request(() => _recorder.RecordAsync(default)));
    }

    internal void Prune() => _engine.Prune();

    /// <summary>Returns the image by which a deployment names its own build.</summary>
    internal string Hold(string tag, string digest) =>
        _user.Request(() => new ImageHolds(_world.Store, _engine, KeepAsync).HoldAsync(tag, digest, default)).Image;

    /// <summary>Adds the digests, as the API does before it records a deployment.</summary>
    internal List<ServiceSpec> Pin(List<ServiceSpec> specs)
    {
        var images = _images.ForDeployment();
        return specs.ConvertAll(spec =>
            _user.Request(() => images.PinAsync(spec, _user.Service(spec.Annotations.Name)?.Spec, default)).Spec
        );
    }

    private async Task<string?> KeepAsync(string image, CancellationToken cancellation)
    {
        var (catalog, digest) = (new RegistryCatalog(_world.Store), DataInventory.DigestOf(image));
        await catalog.AddBlobAsync(OwnRepositories.Images, digest, size: 1, [Machine.Id], cancellation);
        var manifest = new RegistryManifest
        {
            Id = RegistryManifest.IdOf(OwnRepositories.Images, digest),
            Repository = OwnRepositories.Images,
            Digest = digest,
        };
        return await catalog.PutManifestAsync(manifest, tag: null, cancellation);
    }

    /// <summary>Answers the only call that images need. Workers have none.</summary>
    internal class ImageCalls : DispatchProxy
    {
        internal List<TeamManager> Managers { get; set; } = [];

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            Assert.Equal(nameof(INodeWorkClient.FindImageAsync), targetMethod!.Name);
            var (asked, request) = (Managers.Find(one => one.Machine.Id.Equals(args![1])), (FindImageRequest)args![2]!);
            return asked?.Machine.IsHealthy(TimeSpan.Zero) == false
                ? Task.FromException<FindImageResponse>(new RpcFault(RpcStatus.Unavailable, "no response"))
                : Task.FromResult(asked?._engine.Find(request.Reference) ?? new());
        }
    }
}
