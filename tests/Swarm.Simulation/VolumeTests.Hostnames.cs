using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation;

/// <summary>The host names that stay with data.</summary>
public sealed partial class VolumeTests
{
    /// <summary>Each service is NAME=SOURCE+SOURCE. All but the last are removed before that is created.</summary>
    [Theory]
    [InlineData("shop_mq=data store_mq=data", "shop-mq")]
    [InlineData("shop_mq=data store_mq=data mall_broker=data", "shop-mq")]
    [InlineData("shop_mq=/srv/mq store_mq=/srv/mq", "shop-mq")]
    [InlineData("mq=q{{.Task.Slot}} shop_mq=q{{.Task.Slot}}", "mq-1")]
    [InlineData("mq=data+log{{.Task.Slot}}", "mq")]
    [InlineData("test_mq=test+/etc/localtime shop_mq=shop+/etc/localtime", "shop-mq")]
    [InlineData("shop_mq={{.Service.Name}} test_mq={{.Service.Name}} shop_mq={{.Service.Name}}", "shop-mq")]
    public void Service_has_the_host_name_under_which_its_data_was_written(string history, string hostname)
    {
        _world.Checks.Volumes.AreEnforced = false;
        foreach (var spec in history.Split(' ').Select(Broker))
        {
            View.Services.Where(service => !service.PendingDelete).ToList().ForEach(old => Ask(() => Control.RemoveAsync(old.Id, default)));
            Ask(() => Control.CreateAsync(spec, default));
            Settle();
        }

        Assert.Equal(hostname, Assert.Single(View.Tasks, task => task.DesiredState == TaskState.Running).DataHostname);
    }

    [Fact]
    public void Service_that_gains_the_data_of_another_beside_its_own_keeps_its_host_name()
    {
        _world.Checks.Volumes.AreEnforced = false;
        Ask(() => Control.CreateAsync(Broker("trial=/srv/import"), default));
        Ask(() => Control.RemoveAsync("trial", default));
        Ask(() => Control.CreateAsync(Broker("mq=data"), default));
        Settle();

        Ask(() => UpdateAsync(Broker("mq=data+/srv/import")));
        Settle();

        Assert.Equal("mq", Assert.Single(Active("mq")).DataHostname);
    }

    private static ServiceSpec Broker(string text)
    {
        var (spec, sources) = (VolumeWorkload.Spec(text.Split('=')[0], 1), text.Split('=')[1].Split('+'));
        var mounts = sources.Select(
            (source, index) =>
                new Mount
                {
                    Type = source.StartsWith('/') ? MountType.Bind : MountType.Volume,
                    Source = source,
                    Target = $"/{index}",
                }
        );
        return spec with { Task = spec.Task with { Container = spec.Task.Container with { Mounts = [.. mounts] } } };
    }
}
