using System.Collections.Immutable;
using System.Text;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Dispatch;
using Swarm.Manager.Features.Sites;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Features.Sites;

/// <summary>Which labels of private sites and ports the managers accept, and what they send to the nodes.</summary>
public sealed partial class AccessRequestTests
{
    private const string Private = "swarm.http=a.test;swarm.http.users=staff";

    private readonly MemoryStore _store = new(TimeProvider.System);
    private readonly IdSource _ids = new(new Random(7));
    private readonly ServiceControl _services;

    public AccessRequestTests()
    {
        _services = new ServiceControl(_store, _ids, TimeProvider.System);
        _store.CommitAsync(new StoreTransaction().Create(new Cluster { Id = "c" }), default).GetAwaiter().GetResult();
    }

    private PayloadControl Secrets => new(_store, _ids, PayloadKind.Secret);

    private Service Shop => _store.View.Services.FindByName("shop")!;

    [Theory]
    [InlineData("swarm.http=a.test;swarm.http.allow=", "expected 1 to 200 addresses or networks")]
    [InlineData("swarm.http=a.test;swarm.http.allow=10.0.0.0/8,10.1", "\"10.1\" is no IP address")]
    [InlineData("swarm.http=a.test;swarm.http.allow=10.0.0.0/33", "is no IP address")]
    [InlineData("swarm.http=a.test;swarm.http.alow=10.0.0.0/8", "unknown label swarm.http.alow")]
    [InlineData("swarm.http=a.test;swarm.http.users=", "expected the name of a secret")]
    [InlineData("swarm.http=a.test;swarm.http.users=ann:hunter2", "expected the name of a secret")]
    [InlineData("swarm.http=a.test,http://b.test;swarm.http.users=staff", "passwords would be sent to http://b.test")]
    [InlineData(Private, "secret not found: staff")]
    [InlineData("swarm.ingress.allow=office.test", "is no IP address")]
    public async Task Invalid_protection_is_refused(string labels, string reason) =>
        Assert.DoesNotContain("hunter2", await RefusedAsync(Spec(labels), reason));

    [Fact]
    public async Task Protection_that_could_not_be_enforced_is_refused()
    {
        var limited = Spec("swarm.ingress.allow=10.0.0.0/8");
        await RefusedAsync(WithPort(limited, PublishMode.Host), "cannot limit port 80");
        await RefusedAsync(limited with { Task = limited.Task with { Networks = [new() { Target = "host" }] } }, "on the network host");
        var misplaced = new ContainerSpec { Image = "busybox", Labels = Spec("swarm.http.allow=10.0.0.1").Annotations.Labels };
        await RefusedAsync(Spec("swarm.http=a.test") with { Task = new() { Container = misplaced } }, "protects nothing on containers");
    }

    [Theory]
    [InlineData("swarm.http=http://a.test", false, Private, false, "passwords would be sent to http://a.test")]
    [InlineData("a=b", true, Private, false, "port 8080/tcp leads past the protection of swarm.http.users")]
    [InlineData("swarm.http=a.test", true, Private, false, "port 8080/tcp leads past")]
    [InlineData(
        "swarm.http=a.test",
        false,
        "swarm.ingress.allow=10.0.0.1",
        true,
        "a.test leads past the protection of swarm.ingress.allow"
    )]
    public async Task Rollback_that_would_lead_past_the_protection_is_refused(
        string first,
        bool had,
        string second,
        bool has,
        string reason
    )
    {
        await CreateAsync(Staff("ann:tea"u8.ToArray()));
        await _services.CreateAsync(had ? WithPort(Spec(first), PublishMode.Ingress) : Spec(first), default);
        var release = Spec(second) with { Task = new() { Container = new() { Image = "busybox:2" } } };
        await _services.UpdateAsync("shop", Shop.Meta.Version, has ? WithPort(release, PublishMode.Ingress) : release, default);
        var refusal = await Assert.ThrowsAsync<ControlException>(() => _services.RollbackAsync("shop", Shop.Meta.Version, default));
        Assert.Contains(reason, refusal.Message);
    }

    [Theory]
    [InlineData("swarm.ingress.allow=10.0.0.1", "a=b", new[] { 8080 })]
    [InlineData("swarm.http=a.test", "swarm.http=a.test;swarm.http.allow=10.0.0.1", new[] { 8080 })]
    [InlineData("swarm.ingress.allow=10.0.0.1", "swarm.ingress.allow=none", new[] { 8080 })]
    [InlineData("a=b", "a=b", new[] { 5432, 8080 })]
    public void Port_that_an_update_still_keeps_is_closed_when_the_protection_changes(string before, string after, int[] open)
    {
        var spec = WithPort(Spec(after), PublishMode.Ingress);
        var kept = new ServiceEndpoint { Ports = [new() { PublishedPort = 5432, TargetPort = 5432 }, .. spec.Endpoint!.Ports] };
        var table = new NetworkTableParts(new() { Id = "ingress", Ingress = true }, dataPathPort: 4789);
        table.UpdateService(
            "shop",
            new()
            {
                Spec = spec,
                PreviousSpec = Spec(before),
                Endpoint = kept,
            }
        );
        Assert.Equal(open, table.Changed(1, before: null)!.Services["shop"].Ports.Select(port => port.PublishedPort));
    }

    [Theory]
    [InlineData("ann:$apr1$hunter2$Zb5GCYzGMiRbs7kT1c6dL/", "line 1: the password looks like a hash")]
    [InlineData("# staff\nann:$2y$05$hunter2hunter2hunter2uQ9", "line 2: the password looks like a hash")]
    [InlineData("ann:$$apr1$$hunter2$$Zb5GCYzGMiRbs7kT1c6dL/", "looks like a hash")]
    [InlineData("ann:$6$hunter2$abc", "looks like a hash")]
    [InlineData("ann:{SHA}hunter2hunter2hunter2hunter=", "looks like a hash")]
    [InlineData("ann:hunter2:0123456789abcdef0123456789abcdef", "looks like a hash")]
    [InlineData("ann:hunter2XY/9zE", "13 characters")]
    [InlineData("ann:x\r\nhunter2", "line 2: expected name:password")]
    [InlineData("ann:", "expected name:password")]
    [InlineData(":hunter2", "expected name:password")]
    [InlineData("ann:x\nann:hunter2", "an earlier line has the same name")]
    [InlineData("name:password\nann:hunter2", "line 1: it looks like a heading")]
    [InlineData("ann:hunter2\nUser name: Password", "line 2: it looks like a heading")]
    [InlineData("ann:\"hunter2\"", "quotes would be part")]
    [InlineData("'ann:hunter2'", "quotes would be part")]
    [InlineData("ann:“hunter2”", "quotes would be part")]
    [InlineData("ann:hunter2 # since May", "a comment would be part")]
    [InlineData("ann:hunter2\uFEFFbo:tea", "an invisible character")]
    [InlineData("ann\u200B:hunter2", "an invisible character")]
    [InlineData("# ann:hunter2", "expected 1 to 200 lines")]
    public async Task Users_that_cannot_be_read_are_refused_without_a_quotation(string users, string reason)
    {
        await CreateAsync(Staff(Encoding.UTF8.GetBytes(users)));
        Assert.DoesNotContain("hunter2", await RefusedAsync(Spec(Private), reason));
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void File_as_Windows_saves_it_has_the_same_users(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        var saved = UsersFile.Hash(Staff([.. encoding.Preamble, .. encoding.GetBytes("bo:a#b:ç \r\n\r\n  # staff\r\nann: $tea\r\n")]));
        Assert.Equal(["ann", "bo"], saved.Select(user => user.Name));
        Assert.Equal([SiteUser.HashOf("id", "ann", "$tea"u8), SiteUser.HashOf("id", "bo", "a#b:ç"u8)], saved.Select(user => user.Hash));
    }

    [Fact]
    public void Files_that_were_joined_have_the_users_of_both()
    {
        var joined = Staff("\uFEFFann:tea\r\n\uFEFF# guests\r\n\uFEFFbo:it's#1\r\n"u8.ToArray());
        Assert.Equal(["ann", "bo"], UsersFile.Hash(joined).Select(user => user.Name));
    }

    [Theory]
    [InlineData("cafe\u0301 a\u0308", "café ä")]
    [InlineData("e\u0323\u0302 \u0438\u0306 \u03B1\u0301", "ệ й ά")]
    [InlineData("\u304B\u3099 \u1112\u1161\u11AB\u1100\u1173", "が 한그")]
    [InlineData("\u0301q\u0301 é 😀", "\u0301q\u0301 é 😀")]
    public void Accents_are_joined_with_their_letters(string written, string meant) =>
        Assert.Equal(
            SiteUser.HashOf("id", meant, Encoding.UTF8.GetBytes(meant)),
            UsersFile.Hash(Staff(Encoding.UTF8.GetBytes($"{written}:{written}")))[0].Hash
        );

    [Fact]
    public async Task Nodes_get_no_password_and_the_limited_ports_apart_from_the_others()
    {
        await CreateAsync(Staff("ann:hunter2"u8.ToArray()));
        await _services.CreateAsync(WithPort(Spec($"{Private};swarm.ingress.allow=10.0.0.0/8"), PublishMode.Ingress), default);
        var sent = new ProxyFeed(_store.View).Current;
        Assert.Equal(-1, Codec.Serialize(sent).AsSpan().IndexOf("hunter2"u8));
        var site = Assert.Single(sent.Sites);
        Assert.Equal((Shop.Id, "ann"), (site.ServiceId, Assert.Single(site.Guard!.Users).Name));
        var concealed = site with { ServiceId = "private", Guard = site.Guard! with { ServiceId = Shop.Id } };
        Assert.Equal(Shop.Id, concealed.Revealed().ServiceId);

        var table = new NetworkTableParts(new() { Id = "ingress", Ingress = true }, dataPathPort: 4789);
        table.UpdateService(Shop.Id, Shop with { Endpoint = new() { Ports = [new() { PublishedPort = 5432, TargetPort = 5432 }] } });
        var ports = table.Changed(1, before: null)!.Services[Shop.Id];
        Assert.Equal(
            (0, 5432, "10.0.0.0/8"),
            (ports.Ports.Length, ports.LimitedPorts.Single().PublishedPort, ports.AllowedClients.Single())
        );
    }

    [Fact]
    public async Task Secret_of_a_site_cannot_be_removed_and_a_lost_one_closes_it()
    {
        var secret = await CreateAsync(Staff("ann:tea"u8.ToArray()));
        await _services.CreateAsync(Spec(Private), default);
        var refusal = await Assert.ThrowsAsync<ControlException>(() => Secrets.RemoveAsync("staff", default));
        Assert.Contains("in use by the following service: shop", refusal.Message);

        var feed = new ProxyFeed(_store.View);
        using var watch = _store.Watch();
        await _store.CommitAsync(new StoreTransaction().Delete(_store.View.Secrets.Find(secret.Id)!), default);
        Assert.True(feed.IsAffectedBy(await watch.NextAsync()) && feed.Update(_store.View));
        Assert.Equal(("staff", 0), (feed.Current.Sites[0].Guard!.UsersSecret, feed.Current.Sites[0].Guard!.Users.Length));
        Assert.Contains("is closed: secret not found: staff", Assert.Single(AccessConditions.Of(_store.View)).Message);
    }

    [Theory]
    [InlineData("swarm.http=a.test", "swarm.http=a.test;swarm.http.allow=10.0.0.1", "10.0.0.1")]
    [InlineData("swarm.http=a.test;swarm.http.allow=0.0.0.0/0", "swarm.http=a.test;swarm.http.allow=10.0.0.1", "10.0.0.1")]
    [InlineData("swarm.http=a.test;swarm.http.allow=10.0.0.1", "swarm.http=a.test;swarm.http.allow=none", "10.0.0.1")]
    public async Task Rollback_never_opens_a_site(string first, string second, string allowed)
    {
        await _services.CreateAsync(Spec(first), default);
        var release = Spec(second) with { Task = new() { Container = new() { Image = "busybox:2" } } };
        await _services.UpdateAsync("shop", Shop.Meta.Version, release, default);
        await _services.RollbackAsync("shop", Shop.Meta.Version, default);
        Assert.Equal(("busybox", allowed), (Shop.Spec.Task.Container.Image, Shop.Spec.Annotations.Labels[AccessLabels.SiteAllow]));
    }

    private static Secret Staff(byte[] data) =>
        new()
        {
            Id = "id",
            Annotations = new() { Name = "staff" },
            Data = data,
        };

    private static ServiceSpec WithPort(ServiceSpec spec, PublishMode mode) =>
        spec with
        {
            Endpoint = new()
            {
                Ports =
                [
                    new()
                    {
                        PublishedPort = 8080,
                        TargetPort = 80,
                        PublishMode = mode,
                    },
                ],
            },
        };

    private static ServiceSpec Spec(string labels) =>
        new()
        {
            Annotations = new()
            {
                Name = "shop",
                Labels = labels
                    .Split(';')
                    .Select(label => label.Split('=', 2))
                    .ToImmutableSortedDictionary(parts => parts[0], parts => parts[1], StringComparer.Ordinal),
            },
            Task = new() { Container = new() { Image = "busybox" } },
        };

    private async Task<IStoreObject> CreateAsync(IStoreObject record)
    {
        await _store.CommitAsync(new StoreTransaction().Create(record), default);
        return record;
    }

    private async Task<string> RefusedAsync(ServiceSpec spec, string reason)
    {
        var refusal = await Assert.ThrowsAsync<ControlException>(() => _services.CreateAsync(spec, default));
        Assert.Contains(reason, refusal.Message);
        return refusal.Message;
    }
}
