using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Manager.Operations.Tracing;
using Swarm.Model;

namespace Swarm.Manager.Tests.Operations.Tracing;

public sealed class OtlpTests
{
    private const string Endpoint = "OTEL_EXPORTER_OTLP_ENDPOINT=http://collector:4318";

    [Theory]
    [InlineData("", null)]
    [InlineData(Endpoint, "http://collector:4318/v1/traces")]
    [InlineData(Endpoint + "/otlp/", "http://collector:4318/otlp/v1/traces")]
    [InlineData(Endpoint + " OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=https://other/in", "https://other/in")]
    [InlineData(Endpoint + " OTEL_SDK_DISABLED=True", null)]
    [InlineData(Endpoint + " OTEL_TRACES_EXPORTER=none", null)]
    public void Endpoint_follows_the_standard_variables(string variables, string? expected) =>
        Assert.Equal(expected, Read(variables)?.Endpoint.ToString());

    [Theory]
    [InlineData("OTEL_EXPORTER_OTLP_ENDPOINT=http://user:secret@collector")]
    [InlineData(Endpoint + " OTEL_EXPORTER_OTLP_PROTOCOL=grpc")]
    [InlineData(Endpoint + " OTEL_EXPORTER_OTLP_HEADERS=secret")]
    [InlineData(Endpoint + " OTEL_EXPORTER_OTLP_HEADERS=key=secret%0A")]
    [InlineData(Endpoint + " OTEL_EXPORTER_OTLP_TIMEOUT=1s")]
    public void Invalid_variable_is_reported_without_its_value(string variables) =>
        Assert.DoesNotContain("secret", Assert.Throws<FormatException>(() => Read(variables)).Message, StringComparison.Ordinal);

    /// <summary>The expected bytes are those of the Python package opentelemetry-proto for the same span.</summary>
    [Fact]
    public void Message_equals_that_of_the_reference_encoder()
    {
        var start = DateTimeOffset.FromUnixTimeSeconds(1_700_000_000);
        var span = new TraceSpan("t", "k", "t", "task start", start, start.AddSeconds(1.5)) { Attributes = [("a", "ä")], Error = "failed" };

        Assert.Equal(
            "CoUBChkKFwoMc2VydmljZS5uYW1lEgcKBXN3YXJtEmgKBwoFc3dhcm0SXQoQ47mKTaMaEn1L3m5DAz9muhIIFK9DMWRIDXoi"
                + "COxBQCv2Jz3YKgp0YXNrIHN0YXJ0MAE5AAAqNv6clxdBAC+Sj/6clxdKCQoBYRIECgLDpHoKEgZmYWlsZWQYAg==",
            Convert.ToBase64String(OtlpMessage.Encode([("service.name", "swarm")], [span]))
        );
    }

    [Fact]
    public async Task Spans_are_sent_again_after_the_receiver_was_unavailable_and_their_loss_is_reported()
    {
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var requests = System.Threading.Channels.Channel.CreateUnbounded<(string Head, string Body)>();
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var receiver = builder.Build();
        var count = 0;
        receiver.Run(async context =>
        {
            var request = context.Request;
            using var body = new StreamReader(request.Body);
            requests.Writer.TryWrite(
                ($"{request.Path} {request.ContentType} {request.Headers.Authorization}", await body.ReadToEndAsync())
            );
            context.Response.StatusCode = ++count == 1 ? 503 : 401;
        });
        await receiver.StartAsync(stop.Token);
        var cluster = new ServiceCluster(nodes: 1);
        var settings = Read($"OTEL_EXPORTER_OTLP_ENDPOINT={receiver.Urls.Single()} OTEL_EXPORTER_OTLP_HEADERS=Authorization=Basic%20eA==");
        var exporter = new TraceExporter(cluster.Loops.Store, settings!, TimeProvider.System, NullLogger<TraceExporter>.Instance);
        var running = Task.WhenAll(exporter.CollectAsync(stop.Token), exporter.SendAsync(stop.Token));

        cluster.Create(new ServiceSpec { Replicas = 0 });

        var first = await requests.Reader.ReadAsync(stop.Token);
        Assert.Equal("/v1/traces application/x-protobuf Basic eA==", first.Head);
        Assert.Contains("service create", first.Body, StringComparison.Ordinal);
        Assert.Equal(first, await requests.Reader.ReadAsync(stop.Token));
        while (exporter.Conditions.Current.IsEmpty)
        {
            await Task.Delay(ConditionBoard.Delay / 10, stop.Token);
        }

        Assert.EndsWith("status 401", Assert.Single(exporter.Conditions.Current).Message, StringComparison.Ordinal);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    private static OtlpSettings? Read(string variables) =>
        OtlpSettings.Read(name =>
            variables.Split(' ').FirstOrDefault(one => one.StartsWith(name + "=", StringComparison.Ordinal))?[(name.Length + 1)..]
        );
}
