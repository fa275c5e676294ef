using System.Text;
using System.Text.Json.Nodes;
using Swarm.Manager.Operations.Alerts;
using Swarm.Model;

namespace Swarm.Manager.Tests.Operations;

public sealed class AlertMessageTests
{
    [Theory]
    [InlineData(ReceiverKind.Slack, "/services/T/B/x", "POST /services/T/B/x")]
    [InlineData(ReceiverKind.Discord, "/api/webhooks/1/x?thread_id=2", "POST /api/webhooks/1/x?thread_id=2&wait=true")]
    [InlineData(ReceiverKind.Ntfy, "/ntfy/shop/?auth=x", "POST /ntfy/?auth=x")]
    [InlineData(ReceiverKind.Alertmanager, "/prefix/", "POST /prefix/api/v2/alerts")]
    [InlineData(ReceiverKind.Alertmanager, "/api/v2/alerts", "POST /api/v2/alerts")]
    [InlineData(ReceiverKind.Ping, "/a%2Fb?status=up", "GET /a%2Fb?status=up")]
    public void Each_kind_is_asked_at_its_own_path(ReceiverKind kind, string path, string expected)
    {
        using var request = Message(kind, path, "text", count: 1).ToRequest();
        Assert.Equal(expected, $"{request.Method} {request.RequestUri!.PathAndQuery}");
    }

    [Theory]
    [InlineData(ReceiverKind.Slack)]
    [InlineData(ReceiverKind.Discord)]
    [InlineData(ReceiverKind.Ntfy)]
    [InlineData(ReceiverKind.Alertmanager)]
    public void Names_form_no_mention_and_no_link(ReceiverKind kind)
    {
        var text = TextOf(Message(kind, "/shop", "node ``` <!channel> @everyone [a](https://example.com) is down", count: 1));
        Assert.Contains("node ''' ‹!channel› @ everyone [a] (https[:]//example.com) is down", text);
    }

    [Theory]
    [InlineData(ReceiverKind.Slack, '&', 3000)]
    [InlineData(ReceiverKind.Discord, 'x', 2000)]
    [InlineData(ReceiverKind.Ntfy, '語', 4096)]
    public void A_long_message_is_cut_to_what_the_receiver_takes(ReceiverKind kind, char letter, int limit)
    {
        for (var length = 1; length <= Condition.MaxText; length += 7)
        {
            var text = TextOf(Message(kind, "/shop", new string(letter, length), count: 100));
            Assert.InRange(Encoding.UTF8.GetByteCount(text), 1, limit);
            Assert.Contains("more; swarm alert ls", text);
        }
    }

    [Fact]
    public void Slack_gets_the_whole_message_also_for_its_notifications()
    {
        var message = Message(ReceiverKind.Slack, "/shop", "node w1 is down", count: 1);
        using var request = message.ToRequest();
        Assert.Equal(TextOf(message), $"{JsonNode.Parse(request.Content!.ReadAsStream())!["text"]}");
    }

    private static AlertMessage Message(ReceiverKind kind, string path, string text, int count)
    {
        var receiver = new AlertReceiver
        {
            Name = new string('n', 64),
            Kind = kind,
            Url = "https://:token@receiver.invalid" + path,
        };
        return new(
            receiver,
            "cluster",
            [.. Enumerable.Repeat(new Alert { Notice = new() { Text = text } }, count)],
            DateTimeOffset.UnixEpoch
        );
    }

    private static string TextOf(AlertMessage message)
    {
        using var request = message.ToRequest();
        var body = JsonNode.Parse(request.Content!.ReadAsStream())!;
        var text = message.Receiver.Kind switch
        {
            ReceiverKind.Slack => body["blocks"]![0]!["text"]!["text"],
            ReceiverKind.Discord => body["content"],
            ReceiverKind.Ntfy => body["message"],
            _ => body[0]!["annotations"]!["summary"],
        };
        return $"{text}";
    }
}
