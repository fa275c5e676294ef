using System.Net;
using System.Text;
using static Swarm.Proxy.Tests.ProxyRig;

namespace Swarm.Proxy.Tests.Differential;

/// <summary>Plays both ends of a scenario once.</summary>
internal sealed class Play(Scenario scenario)
{
    internal Seen ByTask { get; } = new();

    internal Seen ByClient { get; } = new();

    /// <returns>Whether the connection stays open.</returns>
    internal async Task<bool> AnswerAsync(Wire wire)
    {
        var response = scenario.Response;
        await wire.ReadHeadAsync(ByTask);
        if (!scenario.IsEarly)
        {
            await wire.ReadBodyAsync(ByTask, unframed: 0);
        }

        await wire.WriteHeadAsync(response);
        if (scenario.HasResponseBody)
        {
            await wire.WritePartAsync(response, await SendHalfAsync(response, ByClient, part => wire.WritePartAsync(response, part)));
            await wire.WriteEndAsync(response);
        }

        switch (scenario.Flow)
        {
            case Flow.Accepted:
                await wire.ReadBodyAsync(ByTask, unframed: 0);
                break;
            case Flow.Refused:
                await UntilAsync(() => ByClient.IsComplete);
                break;
            case Flow.Upgraded:
                await wire.ReadAsync(ByTask);
                await wire.WriteAsync(scenario.Tunnelled);
                break;
        }

        ByTask.IsComplete = true;
        return scenario.Flow is not (Flow.Refused or Flow.Upgraded) && response.Framing != Framing.Close;
    }

    internal async Task AskAsync(Wire wire, Action halfClose)
    {
        var request = scenario.Request;
        await wire.WriteHeadAsync(request);
        var sending = UploadAsync(part => wire.WritePartAsync(request, part), () => wire.WriteEndAsync(request));
        await wire.ReadHeadAsync(ByClient);
        if (scenario.HasResponseBody)
        {
            await wire.ReadBodyAsync(ByClient, unframed: int.MaxValue);
        }

        // HTTP/2 has no reason phrase.
        (ByClient.Line, ByClient.IsComplete) = (scenario.Version == "2" ? ByClient.Line![..3] : ByClient.Line, true);
        await sending;
        if (scenario.Flow == Flow.Upgraded)
        {
            await wire.WriteAsync(scenario.Tunnelled);
            halfClose();
            await wire.ReadAsync(ByClient);
        }

        await UntilAsync(() => ByTask.IsComplete);
    }

    internal async Task AskOverHttp2Async(HttpMessageInvoker client)
    {
        var verbatim = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        var url = new Uri($"{(scenario.IsTls ? "https" : "http")}://shop.test{scenario.Target}", verbatim);
        using var request = new HttpRequestMessage(new HttpMethod(scenario.Method), url)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = scenario.Request.Framing == Framing.None ? null : new Content(this, scenario.Request),
        };
        Assert.All(scenario.Request.Headers.Select(one => one.Split(": ", 2)), one =>
            Assert.True(request.Headers.TryAddWithoutValidation(one[0], one[1]))
        );
        using var response = await client.SendAsync(request, default);
        ByClient.Line = $"{(int)response.StatusCode}";
        Add(response.Headers, "");
        Add(response.Content.Headers, "");
        await new Wire(await response.Content.ReadAsStreamAsync()).ReadAsync(ByClient);
        Add(response.TrailingHeaders, "trailer ");
        ByClient.IsComplete = true;
        await UntilAsync(() => ByTask.IsComplete);

        void Add(System.Net.Http.Headers.HttpHeaders headers, string prefix)
        {
            foreach (var (name, values) in headers.NonValidated)
            {
                values.ToList().ForEach(value => ByClient.Add(prefix + name, value));
            }
        }
    }

    private async Task UploadAsync(Func<string, Task> send, Func<Task> end)
    {
        var rest = await SendHalfAsync(scenario.Request, ByTask, send);
        await UntilAsync(() => !scenario.IsEarly || ByClient.IsComplete);
        if (scenario.Flow != Flow.Refused)
        {
            await send(rest);
            await end();
        }
    }

    /// <returns>The other half.</returns>
    private async Task<string> SendHalfAsync(Message message, Seen other, Func<string, Task> send)
    {
        var half = message.Body.Length / 2;
        await UntilAsync(() => scenario.Flow != Flow.Paused || other.Line is not null);
        await send(message.Body[..half]);
        await UntilAsync(() => scenario.Flow != Flow.Paused || other.Body.Length == half);
        return message.Body[half..];
    }

    private sealed class Content(Play play, Message request) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.FlushAsync();
            await play.UploadAsync(SendAsync, () => Task.CompletedTask);

            async Task SendAsync(string part)
            {
                await stream.WriteAsync(Encoding.Latin1.GetBytes(part));
                await stream.FlushAsync();
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = request.Body.Length;
            return request.Framing == Framing.Length;
        }
    }
}
