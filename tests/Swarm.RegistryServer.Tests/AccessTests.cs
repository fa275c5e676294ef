using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Swarm.Model;
using Swarm.Store;
using static Swarm.RegistryServer.Tests.Requests;

namespace Swarm.RegistryServer.Tests;

/// <summary>Docker's token protocol, and the rights of users.</summary>
public sealed class AccessTests
{
    private const string Password = "correct horse";

    [Fact]
    public async Task Client_without_a_token_is_told_where_to_get_one()
    {
        await using var managers = await Managers.StartAsync();
        using var client = managers.Client();
        using var response = await client.GetAsync("/v2/team/app/tags/list");
        Assert.Equal(HttpStatusCode.Unauthorized, response.StatusCode);
        Assert.Equal(
            $"Bearer realm=\"{client.BaseAddress}token\",service=\"swarm-registry\",scope=\"repository:team/app:pull\"",
            response.Headers.WwwAuthenticate.Single().ToString()
        );
    }

    [Fact]
    public async Task Token_allows_what_the_user_may_do_and_nothing_else()
    {
        await using var managers = await Managers.StartAsync();
        await managers.Control.SetUserAsync("ann", Password, lifetime: null, CancellationToken.None);
        await managers.Control.GrantAsync("ann", "team/*", RegistryAccess.Push, CancellationToken.None);
        using var client = managers.Client();
        await client.LogInAsync("ann", Password, "repository:team/app:pull,push,delete");
        await client.PushImageAsync("team/app", "v1");
        Assert.Equal(HttpStatusCode.Unauthorized, (await client.DeleteAsync("/v2/team/app/manifests/v1")).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await client.GetAsync("/v2/team/other/tags/list")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await client.GetAsync("/v2/")).StatusCode);
    }

    [Fact]
    public async Task Token_expires_after_five_minutes()
    {
        await using var managers = await Managers.StartAsync();
        using var client = managers.Client();
        await client.LogInAsync("", "", "repository:open/app:pull");
        Assert.Equal(HttpStatusCode.OK, (await client.GetAsync("/v2/")).StatusCode);
        managers.Time.Advance(TimeSpan.FromMinutes(5));
        Assert.Equal(HttpStatusCode.Unauthorized, (await client.GetAsync("/v2/")).StatusCode);
    }

    [Fact]
    public async Task Changed_token_is_refused()
    {
        await using var managers = await Managers.StartAsync();
        using var client = managers.Client();
        await client.LogInAsync("", "", "repository:open/app:pull");
        var token = client.DefaultRequestHeaders.Authorization!.Parameter!.Split('.');
        var claims = Encoding.UTF8.GetString(System.Buffers.Text.Base64Url.DecodeFromChars(token[1]));
        var forged = System.Buffers.Text.Base64Url.EncodeToString(
            Encoding.UTF8.GetBytes(claims.Replace("open/app", "team/app", StringComparison.Ordinal))
        );
        client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", $"{token[0]}.{forged}.{token[2]}");
        Assert.Equal(HttpStatusCode.Unauthorized, (await client.GetAsync("/v2/")).StatusCode);
    }

    [Fact]
    public async Task Wrong_or_expired_password_gets_no_token()
    {
        await using var managers = await Managers.StartAsync();
        await managers.Control.SetUserAsync("robot", Password, TimeSpan.FromDays(1), CancellationToken.None);
        using var client = managers.Client();
        await client.LogInAsync("robot", Password, "");
        Assert.Equal(HttpStatusCode.Unauthorized, await TokenStatusAsync(client, "robot", "wrong password"));
        Assert.Equal(HttpStatusCode.Unauthorized, await TokenStatusAsync(client, "unknown", Password));
        managers.Time.Advance(TimeSpan.FromDays(1));
        Assert.Equal(HttpStatusCode.Unauthorized, await TokenStatusAsync(client, "robot", Password));
    }

    [Theory]
    [InlineData("password")]
    [InlineData("user")]
    [InlineData("grant")]
    [InlineData("disable")]
    [InlineData("root")]
    public async Task Token_ends_at_once_with_a_change_of(string what)
    {
        await using var managers = await Managers.StartAsync();
        using var client = await managers.LogInAsync("ann", "team/app");
        await client.PushImageAsync("team/app", "v1");
        var cluster = managers.Store.View.Cluster!;
        await (
            what switch
            {
                "password" => managers.Control.SetUserAsync("ann", "another password", lifetime: null, default),
                "user" => managers.Control.RemoveUserAsync("ann", default),
                "grant" => managers.Control.RevokeAsync("ann", "team/app", default),
                "disable" => DisableAndEnableAsync(),

                // This is all that differs in a cluster that was restored from an older backup.
                _ => managers.Store.CommitAsync(
                    new StoreTransaction().Update(cluster with { RootCa = cluster.RootCa with { Key = "other" } }),
                    default
                ),
            }
        );
        Assert.Equal(HttpStatusCode.Unauthorized, (await client.GetAsync("/v2/team/app/tags/list")).StatusCode);

        async Task DisableAndEnableAsync()
        {
            await managers.Control.DisableAsync(default);
            await managers.Control.EnableAsync(new ClusterRegistry(), default);
        }
    }

    [Fact]
    public async Task Wrong_passwords_are_limited_and_recorded_without_what_was_typed()
    {
        await using var managers = await Managers.StartAsync();
        using var ann = await managers.LogInAsync("ann", "team/app");
        using var stranger = managers.Client();
        stranger.DefaultRequestHeaders.Authorization = Basic("typed-password", "wrong");
        var answers = await Task.WhenAll(Enumerable.Range(0, 30).Select(i => stranger.GetAsync(i % 2 == 0 ? "/token" : "/v1/search")));
        Assert.Equal(10, answers.Count(answer => answer.StatusCode == HttpStatusCode.Unauthorized));
        Assert.Equal(20, answers.Count(answer => answer is { StatusCode: HttpStatusCode.TooManyRequests, Headers.RetryAfter: not null }));

        await ann.LogInAsync("ann", Managers.Password, "repository:team/app:pull,push");
        var digest = await ann.PushImageAsync("team/app", "v1");
        var records = managers
            .Audit.Read(new AuditQuery())
            .Select(one => $"{one.Who}|{one.From}|{one.Action}|{one.Details}|{one.Result}")
            .ToList();
        Assert.Equal(10, records.Count(record => record == "unknown|127.0.0.1|registry login||failed"));
        Assert.Contains($"registry user ann|127.0.0.1|registry push|image=team/app:v1@{digest}|ok", records);
    }

    [Fact]
    public async Task Search_finds_only_what_the_user_may_pull()
    {
        await using var managers = await Managers.StartAsync();
        await managers.Control.SetUserAsync("ann", Password, lifetime: null, CancellationToken.None);
        await managers.Control.GrantAsync("ann", "team/app", RegistryAccess.Push, CancellationToken.None);
        using var client = managers.Client();
        await client.PushImageAsync("open/app", "v1");
        await client.LogInAsync("ann", Password, "repository:team/app:pull,push");
        await client.PushImageAsync("team/app", "v1");
        client.DefaultRequestHeaders.Authorization = null;
        Assert.Equal(["open/app"], await SearchAsync(client));
        client.DefaultRequestHeaders.Authorization = Basic("ann", Password);
        Assert.Equal(["open/app", "team/app"], await SearchAsync(client));
    }

    private static async Task<IEnumerable<string>> SearchAsync(HttpClient client) =>
        (await client.JsonAsync("/v1/search?q=app"))
            .GetProperty("results")
            .EnumerateArray()
            .Select(one => one.GetProperty("name").GetString()!);

    private static async Task<HttpStatusCode> TokenStatusAsync(HttpClient client, string user, string password)
    {
        client.DefaultRequestHeaders.Authorization = Basic(user, password);
        return (await client.GetAsync("/token")).StatusCode;
    }
}
