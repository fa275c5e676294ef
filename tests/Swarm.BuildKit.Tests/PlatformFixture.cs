using Swarm.Builder;
using Swarm.Builder.Tests;
using Swarm.BuildKit.Builds;
using Swarm.BuildKit.Protocol;
using Swarm.BuildKit.Services;
using Swarm.BuildKit.Sessions;
using Swarm.Images.Images;

namespace Swarm.BuildKit.Tests;

/// <summary>Builds for this host's platform and another one, and exports the result as for a client without a session.</summary>
internal static class PlatformFixture
{
    /// <summary>The first RUN is the same for all platforms, and its file differs each time that it runs.</summary>
    public const string Dockerfile = """
        FROM --platform=$BUILDPLATFORM busybox AS made
        RUN echo $$ >/once
        ARG TARGETARCH
        RUN echo $TARGETARCH >/arch
        FROM scratch
        COPY --from=made /once /arch /
        ENV A=1
        """;

    public static readonly ImagePlatform Foreign = ImagePlatform.Parse("linux/s390x");

    public static BuildOptions Both => new() { Platforms = [Foreign, ImagePlatform.Own] };

    /// <param name="request">Outputs, caches and options of the frontend.</param>
    public static async Task<IReadOnlyDictionary<string, string>> ExportAsync(
        this BuildFixture fixture,
        SolveRequest request,
        BuildOptions? options = null,
        string dockerfile = Dockerfile
    )
    {
        var builder = fixture.Builder();
        using var built = await builder.BuildImagesAsync(
            (options ?? Both) with
            {
                DockerfileText = dockerfile,
                Session = new FakeSession(),
            },
            new MemoryStream(new byte[1024]),
            static _ => ValueTask.CompletedTask,
            default
        );
        var outcome = new BuildOutcome(built.Images) { Options = request.FrontendAttrs, Dockerfile = built.Dockerfile };
        var outputs = new BuildOutputs(builder, fixture.Images.Images, new ClientSessions(TimeProvider.System));
        return (await outputs.WriteAsync(new BuildJob("a", TimeProvider.System), request, outcome, default)).ExporterResponse;
    }

    public static SolveRequest Named(string name, bool push = false) =>
        new()
        {
            Exporters =
            {
                new Exporter { Type = "moby", Attrs = { ["name"] = name, ["push"] = push.ToString() } },
            },
        };
}
