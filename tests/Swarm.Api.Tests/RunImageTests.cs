using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Swarm.Manager.Features.Updates;
using Swarm.Manager.Operations.Images;
using Swarm.Manager.Operations.Logs;
using Swarm.Model;
using Swarm.Rpc.Work;

namespace Swarm.Api.Tests;

/// <summary>The task that `service run --image` gets, and what a dry run does with an image.</summary>
public sealed class RunImageTests : IAsyncLifetime, IOutsideRegistries
{
    private static readonly string Digest = "sha256:" + new string('a', 64);

    private readonly List<string> _shownCredentials = [];
    private readonly NoImages _own = new();
    private ClusterHost _host = null!;

    public async ValueTask InitializeAsync()
    {
        _host = await ClusterHost.StartManagerAsync();
        var tags = new TagRecorder(_host.Store, null!, TimeProvider.System, _host.Node.State.NodeId, _own);
        _host.Node.Tasks = new NodeTaskAccess(_host.Store, null!, TimeProvider.System, tags);
        _host.Node.Follower = new ImageFollower(_host.Store, _host.Node.Tasks.Images, this, TimeProvider.System);
        Platform[] platforms = [new() { Os = "linux", Architecture = "arm64" }];
        var task = new TaskSpec
        {
            Container = new() { Image = "own.test/app:1", RegistryAuth = "service's" },
            Placement = new() { Platforms = [.. platforms], ImagePlatforms = [.. platforms] },
        };
        var service = new Service
        {
            Id = "web-id",
            Spec = new()
            {
                Annotations = new() { Name = "web" },
                Task = task,
            },
        };
        await _host.CommitAsync(change => change.Create(service));
    }

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Theory]
    [InlineData("own.test/app:2", "", "service's")]
    [InlineData("own.test/tools:2", "", "service's")]
    [InlineData("own.test:5000/app:2", "", "")]
    [InlineData("other.test/app:2", "", "")]
    [InlineData("app:2", "", "")]
    [InlineData("own.test/app:2", "client's", "client's")]
    [InlineData("other.test/app:2", "client's", "client's")]
    public async Task Image_is_pinned_and_has_only_the_credentials_of_its_registry(string image, string sent, string used)
    {
        var (first, task) = await RunAsync(image, sent);

        Assert.Equal($"{image}@{Digest}", first.GetProperty("Image").GetString());
        Assert.Equal(($"{image}@{Digest}", used), (task.Container.Image, task.Container.RegistryAuth));
        Assert.Equal([used], _shownCredentials);
        Assert.Empty(task.Placement.Platforms.Concat(task.Placement.ImagePlatforms));
        Assert.Equal("own.test/app:1", _host.Store.View.Services.FindByName("web")!.Spec.Task.Container.Image);
    }

    [Fact]
    public async Task Tag_that_cannot_be_looked_up_runs_with_a_warning()
    {
        var (first, task) = await RunAsync("own.test/app:unknown", "");

        Assert.Equal("own.test/app:unknown", task.Container.Image);
        Assert.Contains("may run an older one: no such tag", first.GetProperty("Warning").GetString());
    }

    [Theory]
    [InlineData("")]
    [InlineData("No Name")]
    public async Task Invalid_name_is_refused(string image)
    {
        await _host.PostAsync("/services/web/run", $$"""{"Image":"{{image}}"}""", HttpStatusCode.BadRequest);

        Assert.Empty(_host.Store.View.Tasks);
    }

    [Theory]
    [InlineData("own.test/app:2", "service's")]
    [InlineData("other.test/app:2", "")]
    public async Task Dry_update_shows_stored_credentials_only_to_their_registry(string image, string shown)
    {
        const string body = """
            {"UpdateServices":[{"ID":"web","Spec":
            {"Name":"web","Labels":{"swarm.update":"digest"},"TaskTemplate":{"ContainerSpec":{"Image":"IMAGE"}}}}]}
            """;

        await _host.PostAsync("/swarm/dry-run", body.Replace("IMAGE", image, StringComparison.Ordinal));

        Assert.Equal([shown], _shownCredentials);
    }

    [Fact]
    public async Task Dry_run_records_no_tag()
    {
        _own.Unrecorded["app:2"] = 1;
        var index = _host.Store.View.Index;
        const string body = """{"CreateServices":[{"Name":"new","TaskTemplate":{"ContainerSpec":{"Image":"app:2"}}}]}""";

        await _host.PostAsync("/swarm/dry-run", body);

        Assert.Equal(index, _host.Store.View.Index);
    }

    Task<string> IOutsideRegistries.DigestOfAsync(string tag, string auth, CancellationToken cancellation)
    {
        _shownCredentials.Add(auth);
        if (tag.EndsWith(":unknown", StringComparison.Ordinal))
        {
            throw new TagLookupException("no such tag");
        }

        return Task.FromResult(Digest);
    }

    Task<string> IOutsideRegistries.CredentialsAsync(string image, CancellationToken cancellation) => Task.FromResult("manager's");

    private async Task<(JsonElement FirstLine, TaskSpec Task)> RunAsync(string image, string auth)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/services/web/run") { Content = JsonContent.Create(new { image }) };
        request.Headers.Add("X-Registry-Auth", auth);
        using var response = await _host.Http.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var lines = new StreamReader(await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync());
        return (JsonDocument.Parse((await lines.ReadLineAsync())!).RootElement, _host.Store.View.Tasks.Single().Spec);
    }

    private sealed class NoImages : IOwnImages
    {
        public long Version => 0;

        internal Dictionary<string, long> Unrecorded { get; } = [];

        public IReadOnlyDictionary<string, long> UnrecordedTags => Unrecorded;

        public FindImageResponse Find(string reference) => new();

        public string? OwnDigestOf(string tag) => null;

        public void MarkRecorded(string tag, long version) => throw new NotSupportedException();

        public PinnedImage? TryPin(string id) => null;
    }
}
