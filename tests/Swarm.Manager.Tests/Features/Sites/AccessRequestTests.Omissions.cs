using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Dispatch;
using Swarm.Manager.Features.Sites;
using Swarm.Model;
using Swarm.Store;
using Swarm.Testing;

namespace Swarm.Manager.Tests.Features.Sites;

/// <summary>Nothing opens by omission. In a description, `port=N` publishes a port, and `name=N` names the service.</summary>
public sealed partial class AccessRequestTests
{
    private const string Office = "swarm.http=a.test;swarm.http.allow=10.0.0.1",
        Limited = "port=8080;swarm.ingress.allow=10.0.0.1",
        Admin = "name=admin;swarm.http=a.test/admin;swarm.http.allow=10.0.0.1",
        Public = "swarm.http=a.test;swarm.http.allow=none";

    [Theory]
    [InlineData("a.test would lose the protection of swarm.http.allow", Office, "swarm.http=a.test")]
    [InlineData("b.test would lose", Office, "swarm.http=b.test")]
    [InlineData("would lose the protection of swarm.http.users", Private, Office)]
    [InlineData("port 8081/tcp would lose", Limited, "port=8081")]
    [InlineData("the network host would lose", Limited, "network=host")]
    [InlineData("port 8080/tcp leads past the protection of swarm.http.allow", Office, Office + ";port=8080")]
    [InlineData("port 8080/tcp leads past", Office, "port=8080")]
    [InlineData("port 80 leads past", Office + ";port=0")]
    [InlineData("a.test leads past the protection of swarm.ingress.allow", Limited + ";swarm.http=a.test")]
    [InlineData("a.test/api lacks the protection that swarm.http.allow has given to a.test", Office, "name=api;swarm.http=a.test/api")]
    [InlineData("*.test lacks", Office, "name=any;swarm.http=*.test")]
    [InlineData("a.test lacks", "swarm.http=*.test;swarm.http.allow=10.0.0.1", "name=one;swarm.http=a.test")]
    [InlineData("service shop would leave a.test open beside a.test/admin", "swarm.http=a.test", Admin)]
    [InlineData("a.test lacks", Public, Admin, "swarm.http=a.test")]
    [InlineData("a.test lacks", Office, "a=b", "swarm.http=a.test")]
    [InlineData("a.test lacks", Office, "rm shop", "name=new;swarm.http=a.test")]
    [InlineData("port 8080/tcp lacks", Limited, "rm shop", "name=new;port=8080")]
    [InlineData("a.test/admin lacks", Public, Admin, "rm admin", Public + ";a=b", "name=admin;swarm.http=a.test/admin")]
    [InlineData("has no effect without swarm.http", "port=8080;swarm.http.allow=10.0.0.1")]
    [InlineData("has no effect without a published port", "swarm.http=a.test;swarm.ingress.allow=10.0.0.1")]
    [InlineData("unknown label swarm.ingress.alow (did you mean swarm.ingress.allow?)", "port=8080;swarm.ingress.alow=10.0.0.1")]
    [InlineData("unknown label swarm.ingress.whitelist", "port=8080;swarm.ingress.whitelist=10.0.0.1")]
    [InlineData("unknown label swarm.https.users", "swarm.http=a.test;swarm.https.users=staff")]
    [InlineData("unknown label Swarm.HTTP.Allow", "swarm.http=a.test;Swarm.HTTP.Allow=10.0.0.1")]
    [InlineData("a rollback ends no protection", Public, Office + ";image=2", "image=3", "rollback")]
    public async Task Last_step_would_open_something_and_is_refused(string reason, params string[] steps)
    {
        await CreateAsync(Staff("ann:tea"u8.ToArray()));
        await TakeAsync(steps[..^1]);
        var index = _store.View.Index;
        Assert.Contains(reason, (await Assert.ThrowsAsync<ControlException>(() => TakeAsync(steps[^1]))).Message);
        Assert.Equal(index, _store.View.Index);
    }

    [Theory]
    [InlineData(Office, Public, "swarm.http=a.test")]
    [InlineData(Office, "rm shop", Public, "rm shop", "swarm.http=a.test")]
    [InlineData(Limited, "port=8080;swarm.ingress.allow=none", "port=8080")]
    [InlineData("port=8080;swarm.ingress.allow=0.0.0.0/0;swarm.http=a.test", "port=8080;swarm.http=a.test")]
    [InlineData(Office + ";port=8080;swarm.ingress.allow=none", Public + ";swarm.http.users=none;port=8080")]
    [InlineData("port=8080;swarm.ingress.allow=0.0.0.0/0", "port=8080;swarm.ingress.allow=none;image=2", "rollback")]
    [InlineData(Public, Admin, "swarm.http=a.test/shop;swarm.http.allow=none", "rollback")]
    public async Task Protection_ends_when_a_label_says_so(params string[] steps)
    {
        await TakeAsync(steps);
        Assert.Null(SiteLabels.Find(Shop.Spec)?.Guard);
        Assert.Null(AccessLabels.PortClientsOf(Shop.Spec));
    }

    [Theory]
    [InlineData("a.test/admin", Public, Admin, "rm admin")]
    [InlineData("a.test/admin", Public, Admin, "name=admin;swarm.http=a.test/staff;swarm.http.allow=10.0.0.1")]
    [InlineData("a.test", "swarm.http=*.test;swarm.http.allow=none", "name=one;" + Office, "rm one")]
    [InlineData("", Public, Admin)]
    [InlineData("", Office, Admin, "rm admin")]
    [InlineData("", Admin, "rm admin")]
    [InlineData("", Public, Admin, "rm admin", "swarm.http=a.test,a.test/admin;swarm.http.allow=none", Public)]
    public async Task Private_address_stays_closed_when_a_public_site_would_inherit_it(string closed, params string[] steps)
    {
        await TakeAsync(steps);

        var vacant = new ProxyFeed(_store.View).Current.Sites.Where(site => site.Guard is { Allowed: ["0.0.0.0/32"] });
        Assert.Equal(closed, string.Join(' ', vacant.SelectMany(site => site.Addresses).Select(address => address.Host + address.Prefix)));
        Assert.Equal(closed.Length > 0, AccessConditions.Of(_store.View).Any(condition => condition.Message.Contains("stays closed")));
    }

    [Fact]
    public async Task Value_none_waits_for_the_last_node()
    {
        await CreateAsync(new Node { Id = "new", Description = Descriptions.Current("new") });
        await CreateAsync(new Node { Id = "old", Description = Descriptions.Previous("old") });
        await CreateAsync(new Node { Id = "joining" });
        await TakeAsync(Office);
        Assert.Contains("node old still has Swarm 1.4.0", (await Assert.ThrowsAsync<ControlException>(() => TakeAsync(Public))).Message);

        await _store.CommitAsync(new StoreTransaction().Delete(_store.View.Nodes.Find("old")!), default);
        await TakeAsync(Public);
        Assert.Null(SiteLabels.Find(Shop.Spec)!.Guard);
    }

    [Fact]
    public async Task Protection_waits_for_an_old_manager_that_was_left_out_of_an_upgrade()
    {
        await CreateAsync(new Node { Id = "w1", Description = Descriptions.TooOld("w1") });
        await TakeAsync(Office);
        await CreateAsync(
            new Node
            {
                Id = "m3",
                Description = Descriptions.TooOld("m3"),
                Manager = new(),
            }
        );
        await TakeAsync(Office + ";image=2");

        var refusal = await Assert.ThrowsAsync<ControlException>(() => TakeAsync("name=db;" + Limited));
        Assert.Contains("node m3 still has Swarm 1.3.0", refusal.Message);
    }

    [Fact]
    public async Task Site_whose_secret_of_users_is_named_none_stays_private()
    {
        var staff = Staff("ann:tea"u8.ToArray());
        await CreateAsync(staff with { Annotations = staff.Annotations with { Name = "none" } });
        await TakeAsync("swarm.http=a.test;swarm.http.users=none");

        Assert.Single(Assert.Single(new ProxyFeed(_store.View).Current.Sites).Guard!.Users);
        Assert.Contains("is in use", (await Assert.ThrowsAsync<ControlException>(() => Secrets.RemoveAsync("none", default))).Message);
        Assert.Contains("another name", (await Assert.ThrowsAsync<ControlException>(() => TakeAsync("swarm.http=a.test"))).Message);
    }

    [Fact]
    public async Task New_secret_named_none_does_not_close_a_public_site()
    {
        await TakeAsync("swarm.http=a.test;swarm.http.users=none");

        var secret = new PayloadSpec(new() { Name = "none" }, [1], null, null);
        Assert.Contains("service shop", (await Assert.ThrowsAsync<ControlException>(() => Secrets.CreateAsync(secret, default))).Message);
        Assert.Null(Assert.Single(new ProxyFeed(_store.View).Current.Sites).Guard);
    }

    [Fact]
    public void Guard_on_the_containers_is_a_mistake_beside_the_value_none()
    {
        var spec = Described(Public);
        var container = spec.Task.Container with { Labels = spec.Task.Container.Labels.Add("swarm.http.allow", "10.0.0.1") };

        var mistake = Assert.Single(AccessLabels.MistakesIn(spec with { Task = spec.Task with { Container = container } }));

        Assert.Contains("protects nothing on containers", mistake);
    }

    [Fact]
    public void Limited_port_that_moves_to_the_host_is_not_published_for_everybody_meanwhile()
    {
        var (before, network) = (Described(Limited), new Network { Id = "ingress", Ingress = true });
        var port = before.Endpoint!.Ports[0];
        var after = Described("a=b") with { Endpoint = new() { Ports = [port with { PublishMode = PublishMode.Host }] } };
        var parts = new NetworkTableParts(network, 4789);

        parts.UpdateService(
            "db",
            new Service
            {
                Id = "db",
                Spec = after,
                PreviousSpec = before,
                Endpoint = new() { Ports = [port] },
            }
        );

        Assert.Empty(parts.Changed(1, null)!.Services);
    }

    [Fact]
    public async Task Nodes_get_no_list_for_the_value_none()
    {
        await TakeAsync(Public + ";swarm.http.users=none;port=8080;swarm.ingress.allow=none");
        Assert.Null(Assert.Single(new ProxyFeed(_store.View).Current.Sites).Guard);

        var table = new NetworkTableParts(new() { Id = "ingress", Ingress = true }, dataPathPort: 4789);
        table.UpdateService(Shop.Id, Shop with { Endpoint = new() { Ports = Shop.Spec.Endpoint!.Ports } });
        var ports = table.Changed(1, before: null)!.Services[Shop.Id];
        Assert.Equal((1, 0, 0), (ports.Ports.Length, ports.LimitedPorts.Length, ports.AllowedClients.Length));
    }

    [Theory]
    [InlineData(Office + ";port=8080", "leads past")]
    [InlineData("port=8080;swarm.http.allow=10.0.0.1", "has no effect")]
    [InlineData(Limited + ";swarm.ingress.alow=10.0.0.2", "unknown label")]
    [InlineData("swarm.http=b.test/shop", "lacks the protection")]
    [InlineData(Private, "it looks like a heading")]
    public async Task Service_of_an_older_version_can_be_scaled_and_the_doctor_names_it(string description, string warning)
    {
        var staff = Staff("name:password\nann:tea"u8.ToArray());
        await CreateAsync(staff);
        await TakeAsync("name=other;swarm.http=b.test;swarm.http.allow=10.0.0.1");
        await CreateAsync(new Service { Id = "old", Spec = Described(description) });
        await _services.UpdateAsync("shop", Shop.Meta.Version, Shop.Spec with { Replicas = 3 }, default);
        Assert.Equal(3UL, Shop.Spec.Replicas);
        Assert.Contains(warning, Assert.Single(AccessConditions.Of(_store.View)).Message);
        Assert.Equal("ann", Assert.Single(UsersFile.Hash(staff)).Name);
    }

    [Fact]
    public async Task Protection_that_an_older_version_has_set_outlasts_its_service_and_a_range_of_ports()
    {
        await CreateAsync(new Service { Id = "old", Spec = Described(Office) });
        await TakeAsync("rm shop");
        var ports = Enumerable
            .Range(10_000, GuardedEntrances.MaxCount + 1)
            .Select(port => new PortConfig { PublishedPort = port, TargetPort = port });
        await _services.CreateAsync(Described("name=range;" + Limited) with { Endpoint = new() { Ports = [.. ports] } }, default);
        Assert.Equal(GuardedEntrances.MaxCount + 1, _store.View.Cluster!.GuardedEntrances.Length);
        await RefusedAsync(Spec("swarm.http=a.test"), "a.test lacks the protection");
    }

    private static ServiceSpec Described(string description)
    {
        var spec = Spec(description);
        var words = spec.Annotations.Labels;
        return spec with
        {
            Annotations = new()
            {
                Name = words.GetValueOrDefault("name", "shop"),
                Labels = words.RemoveRange(["name", "port", "image", "network"]),
            },
            Task = new()
            {
                Container = new() { Image = $"busybox:{words.GetValueOrDefault("image", "1")}" },
                Networks = words.TryGetValue("network", out var network) ? [new() { Target = network }] : [],
            },
            Endpoint = new()
            {
                Ports = int.TryParse(words.GetValueOrDefault("port"), out var port)
                    ? [new() { PublishedPort = port, TargetPort = 80 }]
                    : [],
            },
        };
    }

    private async Task TakeAsync(params string[] steps)
    {
        foreach (var step in steps)
        {
            await (
                step.Split(' ') switch
                {
                    ["rm", var name] => _services.RemoveAsync(name, default),
                    ["rollback"] => _services.RollbackAsync("shop", Shop.Meta.Version, Shop.History.Current > 1 ? 1 : null, default),
                    _ => ApplyAsync(Described(step)),
                }
            );
        }

        Task ApplyAsync(ServiceSpec spec) =>
            _store.View.Services.FindByName(spec.Annotations.Name) is { } service
                ? _services.UpdateAsync(service.Id, service.Meta.Version, spec, default)
                : _services.CreateAsync(spec, default);
    }
}
