using System.Net;
using Swarm.Images.Images;

namespace Swarm.Images.Tests.Images;

public sealed class ImageSourceTests
{
    [Fact]
    public async Task Import_downloads_the_archive_from_a_url()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var server = new SingleFileServer(HttpStatusCode.OK, Tar.Of(Tar.File("a", "x")).ToArray());
        using var http = new HttpClient(server);
        await using var archive = await ImageSource.OpenAsync(http, ImageSource.Url("somewhere.example:81/rootfs.tar"), default);
        var image = await fixture.Images.ImportAsync(
            archive,
            new ImageImport { Name = ImageReference.Parse("imported:1"), Changes = ["CMD true"] },
            default
        );
        Assert.Equal(image.Id, fixture.Images.Find("imported:1")!.Id);
        Assert.Equal("http://somewhere.example:81/rootfs.tar", server.Requested);
    }

    [Fact]
    public async Task Missing_file_and_invalid_url_are_client_errors()
    {
        using var http = new HttpClient(new SingleFileServer(HttpStatusCode.NotFound, []));
        var missing = await Assert.ThrowsAsync<EngineException>(() =>
            ImageSource.OpenAsync(http, ImageSource.Url("https://somewhere.example/a"), default)
        );
        Assert.Equal((400, "failed to GET https://somewhere.example/a with status 404 Not Found"), (missing.Status, missing.Message));
        Assert.Equal(400, Assert.Throws<EngineException>(() => ImageSource.Url("file:///etc/passwd")).Status);
        Assert.Equal(400, Assert.Throws<EngineException>(() => ImageSource.Url("://")).Status);
    }

    [Theory]
    [InlineData("       ", "is an invalid OS component")]
    [InlineData("/", "is an invalid OS component")]
    [InlineData("macos/arm64", "operating system is not supported")]
    [InlineData("macos", "operating system is not supported")]
    public async Task Import_for_another_operating_system_is_rejected(string platform, string why)
    {
        using var fixture = await ImageFixture.OpenAsync();
        var error = await Assert.ThrowsAsync<EngineException>(() =>
            fixture.Images.ImportAsync(Stream.Null, new ImageImport { Platform = ImagePlatform.Parse(platform) }, default)
        );
        Assert.Equal(400, error.Status);
        Assert.Contains(why, error.Message, StringComparison.Ordinal);
    }

    private sealed class SingleFileServer(HttpStatusCode status, byte[] content) : HttpMessageHandler
    {
        public string? Requested { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellation)
        {
            Requested = request.RequestUri!.ToString();
            return Task.FromResult(new HttpResponseMessage(status) { Content = new ByteArrayContent(content), ReasonPhrase = "Not Found" });
        }
    }
}
