using System.Collections.Immutable;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Registry;

/// <summary>Settings, users and grants of the registry.</summary>
public sealed class RegistryControlTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly MemoryStore _store;
    private readonly RegistryControl _control;

    public RegistryControlTests()
    {
        _store = new MemoryStore(_time);
        _control = new RegistryControl(_store, _time);
        _store.CommitAsync(new StoreTransaction().Create(new Cluster { Id = "c" }), CancellationToken.None).GetAwaiter().GetResult();
    }

    private ClusterRegistry Registry => _store.View.Cluster!.Registry!;

    [Fact]
    public async Task Settings_can_change_without_invalidating_tokens()
    {
        await _control.EnableAsync(new ClusterRegistry(), CancellationToken.None);
        var key = Registry.TokenKey;
        Assert.NotEmpty(key);
        await _control.EnableAsync(new ClusterRegistry { Port = 5001, Replicas = 3 }, CancellationToken.None);
        Assert.Equal((5001, 3), (Registry.Port, Registry.Replicas));
        Assert.Equal(key, Registry.TokenKey);
    }

    [Fact]
    public async Task Grants_leave_room_in_the_clusters_record()
    {
        ImmutableArray<RegistryGrant> grants = [.. Enumerable.Repeat(new RegistryGrant { Repositories = new string('r', 250) }, 100)];
        var users = Enumerable.Range(0, 21).Select(number => new RegistryUser { Name = $"u{number}", Grants = grants });
        var cluster = _store.View.Cluster! with { Registry = new ClusterRegistry { Users = [.. users] } };
        await _store.CommitAsync(new StoreTransaction().Update(cluster), CancellationToken.None);

        var refusal = await Assert.ThrowsAsync<ControlException>(() =>
            _control.GrantAsync(ClusterRegistry.Anonymous, "*", RegistryAccess.Pull, CancellationToken.None)
        );

        Assert.Contains("would exceed 512 KiB", refusal.Message, StringComparison.Ordinal);
        await _control.RevokeAsync("u0", grants[0].Repositories, CancellationToken.None);
    }

    [Theory]
    [InlineData(0, 2, "")]
    [InlineData(5000, 0, "")]
    [InlineData(5000, 2, "not a host")]
    public async Task Invalid_settings_are_refused(int port, int replicas, string name)
    {
        var settings = new ClusterRegistry
        {
            Port = port,
            Replicas = replicas,
            Names = name.Length > 0 ? [name] : [],
        };
        var refusal = await Assert.ThrowsAsync<ControlException>(() => _control.EnableAsync(settings, CancellationToken.None));
        Assert.Equal(400, refusal.Status);
        Assert.Null(_store.View.Cluster!.Registry);
    }

    [Theory]
    [InlineData("team/app", "team/app", RegistryAccess.Push)]
    [InlineData("team/*", "team/app", RegistryAccess.Push)]
    [InlineData("team/*", "team/app/part", RegistryAccess.Push)]
    [InlineData("team/*", "teams/app", RegistryAccess.Pull)]
    [InlineData("*", "anything", RegistryAccess.Push)]
    [InlineData("other", "team/app", RegistryAccess.Pull)]
    public async Task User_has_the_rights_of_its_grants_and_of_anonymous_clients(string grant, string repository, RegistryAccess expected)
    {
        await _control.SetUserAsync("ann", "long enough", lifetime: null, CancellationToken.None);
        await _control.GrantAsync("ann", grant, RegistryAccess.Push, CancellationToken.None);
        await _control.GrantAsync(ClusterRegistry.Anonymous, "*", RegistryAccess.Pull, CancellationToken.None);
        Assert.Equal(expected, RegistryRights.Of(Registry, "ann", repository));
    }

    [Fact]
    public async Task Changed_password_replaces_the_old_one_and_keeps_the_grants()
    {
        await _control.SetUserAsync("ann", "first password", lifetime: null, CancellationToken.None);
        await _control.GrantAsync("ann", "app", RegistryAccess.Pull, CancellationToken.None);
        await _control.SetUserAsync("ann", "second password", lifetime: null, CancellationToken.None);
        Assert.Null(RegistryRights.Authenticate(Registry, "ann", "first password", _time.GetUtcNow()));
        Assert.Single(RegistryRights.Authenticate(Registry, "ann", "second password", _time.GetUtcNow())!.Grants);
    }

    [Fact]
    public async Task Secrets_are_not_printed()
    {
        await _control.EnableAsync(new ClusterRegistry(), CancellationToken.None);
        await _control.SetUserAsync("ann", "long enough", lifetime: null, CancellationToken.None);
        var user = Registry.Users.Single();
        Assert.DoesNotContain(user.PasswordHash, $"{user} {Registry} {_store.View.Cluster}", StringComparison.Ordinal);
        Assert.DoesNotContain(Convert.ToBase64String(Registry.TokenKey), $"{Registry}", StringComparison.Ordinal);
    }
}
