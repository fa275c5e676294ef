namespace Swarm.Registry.Tests;

public sealed class SearchTests : IDisposable
{
    private readonly RegistryClient _client = new(new RegistryOptions(), TimeProvider.System);

    public void Dispose() => _client.Dispose();

    [Fact]
    public async Task Search_sends_the_term_and_the_password_and_returns_the_results()
    {
        (string? Url, string? Authorization) asked = default;
        using var registry = new ScriptedRegistry(
            (request, response) =>
            {
                asked = (request.RawUrl, request.Headers["Authorization"]);
                var results = """{"results":[{"name":"team/app","star_count":3,"is_automated":true,"description":null},null]}"""u8;
                return ScriptedRegistry.SendAsync(response, results.ToArray());
            }
        );
        var credentials = new RegistryCredentials { User = "ann", Password = "secret" };

        var found = await _client.SearchAsync(registry.Host, "a&b", 5, credentials, CancellationToken.None);

        Assert.Equal(new SearchResult { Name = "team/app", Stars = 3 }, Assert.Single(found));
        Assert.Equal(("/v1/search?q=a%26b&n=5", "Basic YW5uOnNlY3JldA=="), asked);
    }

    [Theory]
    [InlineData(404, "this registry does not support searching")]
    [InlineData(401, "unexpected status code 401")]
    [InlineData(200, "invalid search results")]
    public async Task Failed_search_names_the_cause(int status, string expected)
    {
        using var registry = new ScriptedRegistry((_, response) => ScriptedRegistry.SendAsync(response, "<html>"u8.ToArray(), status));
        var failure = await Assert.ThrowsAsync<RegistryException>(() =>
            _client.SearchAsync(registry.Host, "app", 5, null, CancellationToken.None)
        );
        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
    }
}
