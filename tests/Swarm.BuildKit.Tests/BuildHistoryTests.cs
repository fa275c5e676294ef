using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging.Abstractions;
using Swarm.BuildKit.Builds;
using Swarm.BuildKit.Exports;
using Swarm.BuildKit.History;
using Swarm.BuildKit.Protocol;
using Swarm.Images;
using Swarm.Model;

namespace Swarm.BuildKit.Tests;

public sealed class BuildHistoryTests
{
    [Fact]
    public void History_keeps_the_newest_builds_and_drops_damaged_files()
    {
        using var folder = new TemporaryFolder();
        var history = Open(folder["history"]);
        for (var second = 0; second <= Thresholds.Current.BuildRecords; second++)
        {
            history.Complete(Record($"../{second}", second), new BuildDetails());
        }

        history.Delete("../7");
        File.WriteAllBytes(Path.Combine(folder["history"], new string('a', 64) + ".tmp"), [100, 1]);
        File.WriteAllText(folder["history/notes"], "of someone else");
        history.Start(Record("running", 99), new BuildLog());
        Assert.Equal(409, Assert.Throws<EngineException>(() => history.Delete("running")).Status);

        var expected = Enumerable.Range(1, Thresholds.Current.BuildRecords).Where(second => second != 7).Reverse().ToList();
        Assert.Equal(expected.Select(second => $"../{second}"), Open(folder["history"]).List().Select(record => record.Ref));
        Assert.Equal(expected.Count + 1, Directory.GetFiles(folder["history"]).Length);
        Assert.True(File.Exists(folder["history/notes"]));
    }

    [Fact]
    public void Build_that_cannot_be_stored_has_no_record()
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder["history"], "");
        var history = Open(folder["history"]);
        history.Start(Record("a", 1), new BuildLog());
        history.Complete(Record("a", 1), new BuildDetails());
        Assert.Empty(history.List());
    }

    [Fact]
    public async Task Log_cuts_off_the_output_and_keeps_the_end_of_its_step()
    {
        var log = new BuildLog();
        var followed = new StatusResponse();
        var following = log.FollowAsync(
            update =>
            {
                followed.MergeFrom(update);
                return Task.CompletedTask;
            },
            default
        );
        for (var size = 0; size < 3 * BuildLog.MaxOutput; size += 4096)
        {
            log.Add(new StatusResponse { Logs = { new VertexLog { Msg = ByteString.CopyFrom(new byte[4096]) } } });
        }

        log.Add(new StatusResponse { Vertexes = { new Vertex { Error = "GET https://anna:hush@example.com/a" } } });
        log.End();
        await following;

        Assert.Equal(log.ToMessage(), followed);
        Assert.InRange(followed.CalculateSize(), BuildLog.MaxOutput - 8192, BuildLog.MaxOutput + 4096);
        Assert.Contains("only the first 1 MiB", followed.Logs[^1].Msg.ToStringUtf8(), StringComparison.Ordinal);
        Assert.Equal("GET https://REDACTED@example.com/a", Assert.Single(followed.Vertexes).Error);
    }

    [Theory]
    [InlineData("build-arg:AWS_ACCESS_KEY_ID", "x", "REDACTED")]
    [InlineData("build-arg:authorization", "x", "REDACTED")]
    [InlineData("build-arg:http_proxy", "anna:x@proxy:3128", "REDACTED")]
    [InlineData("build-arg:AUTHOR_NAME", "x", "x")]
    [InlineData("build-arg:KEYBOARD_PATH", "x", "x")]
    [InlineData("context", "https://x@example.com/a.git#main", "https://REDACTED@example.com/a.git#main")]
    [InlineData("context", "https://example.com/a?v=1&X-Amz-Signature=x&w=2", "https://example.com/a?v=1&X-Amz-Signature=REDACTED&w=2")]
    [InlineData("context", "ssh://git@example.com/a.git", "ssh://git@example.com/a.git")]
    [InlineData("context:base", "docker-image://box@sha256:0", "docker-image://box@sha256:0")]
    [InlineData("cache-imports", "x", null)]
    public void Record_has_no_credentials(string name, string value, string? kept)
    {
        var record = HistoryRecords.Started(new SolveRequest { FrontendAttrs = { [name] = value } }, new Timestamp());
        Assert.Equal(kept, record.FrontendAttrs.GetValueOrDefault(name));
    }

    [Theory]
    [InlineData("attest:sbom", "type=sbom", 501)]
    [InlineData("attest:other", "", 501)]
    [InlineData("attest:provenance", "mode=most", 400)]
    [InlineData("attest:provenance", "filename=../a", 400)]
    public void Unknown_attestation_is_refused_unless_it_is_disabled(string name, string value, int status)
    {
        var options = new Dictionary<string, string> { [name] = value };
        Assert.Equal(status, Assert.Throws<EngineException>(() => ProvenanceRequest.Read(options)).Status);
        options[name] += ",disabled=true";
        Assert.Null(ProvenanceRequest.Read(options));
    }

    private static BuildHistory Open(string folder) => new(folder, NullLogger<BuildHistory>.Instance);

    private static BuildHistoryRecord Record(string build, int second) =>
        new()
        {
            Ref = build,
            CreatedAt = new Timestamp { Seconds = second },
        };
}
