using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Swarm.Model;

namespace Swarm.Manager.Operations.Alerts;

/// <summary>Writes alerts in the format of a receiver.</summary>
/// <param name="Alerts">Each has a notice.</param>
internal sealed record AlertMessage(AlertReceiver Receiver, string ClusterId, IReadOnlyList<Alert> Alerts, DateTimeOffset Now)
{
    /// <summary>Leaves room for a title and a last line. Discord takes 2,000 characters, Slack 3,000, and ntfy 4,096 bytes.</summary>
    private const int MaxBytes = 1800;
    private const string AlertsPath = "/api/v2/alerts",
        TestTopic = "test";

    /// <summary>Alertmanager's default would resolve every alert five minutes after the cluster has lost its leader.</summary>
    private static readonly TimeSpan Validity = TimeSpan.FromDays(1);

    /// <summary>Is longer than Alertmanager waits by default before it notifies.</summary>
    private static readonly TimeSpan TestValidity = TimeSpan.FromMinutes(2);

    private static readonly JsonSerializerOptions Unescaped = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private bool IsTest => Alerts is [{ Topic: TestTopic }];

    internal static AlertMessage Test(AlertReceiver receiver, string clusterId, DateTimeOffset now)
    {
        var notice = new AlertNotice
        {
            Text = "This is a test. The cluster's alerts arrive here.",
            Since = now,
            Severity = FailureKey.Critical,
        };
        return new(receiver, clusterId, [new Alert { Topic = TestTopic, Notice = notice }], now);
    }

    /// <summary>Splits the URL of a topic of ntfy.</summary>
    internal static (string Root, string Topic) NtfyPartsOf(string path)
    {
        var topic = path.TrimEnd('/').Split('/')[^1];
        return (path.TrimEnd('/')[..^topic.Length], topic);
    }

    internal HttpRequestMessage ToRequest()
    {
        var url = new UriBuilder(Receiver.Url) { UserName = "", Password = "" };
        switch (Receiver.Kind)
        {
            case ReceiverKind.Slack:
                return Post(url, ForSlack());
            case ReceiverKind.Discord:
                // Without this, Discord reports success before it has stored the message.
                url.Query += url.Query.Length > 0 ? "&wait=true" : "wait=true";
                return Post(url, ForDiscord());
            case ReceiverKind.Ntfy:
                // It reads JSON only at its root.
                (url.Path, var topic) = NtfyPartsOf(url.Path);
                return Post(
                    url,
                    new JsonObject
                    {
                        ["topic"] = topic,
                        ["title"] = Title(),
                        ["message"] = Text(escape: text => text),
                    }
                );
            case ReceiverKind.Alertmanager:
                var path = url.Path.TrimEnd('/');
                url.Path = path.EndsWith(AlertsPath, StringComparison.Ordinal) ? path : path + AlertsPath;
                return Post(url, new JsonArray([.. Alerts.Select(ForAlertmanager)]));
            default:
                return new HttpRequestMessage(HttpMethod.Get, url.Uri);
        }
    }

    private static HttpRequestMessage Post(UriBuilder url, JsonNode body) =>
        new(HttpMethod.Post, url.Uri) { Content = new StringContent(body.ToJsonString(Unescaped), Encoding.UTF8, "application/json") };

    /// <summary>Breaks links and mentions. Apps find them also in plain text, and Alertmanager passes them on to chats.</summary>
    private static string Inert(string text) =>
        new StringBuilder(text)
            .Replace("://", "[:]//")
            .Replace("](", "] (")
            .Replace('<', '‹')
            .Replace('>', '›')
            .Replace('`', '\'')
            .Replace("@everyone", "@ everyone")
            .Replace("@all", "@ all")
            .Replace("@here", "@ here")
            .Replace("@channel", "@ channel")
            .ToString();

    /// <summary>Slack's notifications on phones show only the field "text", and Mattermost ignores the blocks.</summary>
    private JsonObject ForSlack()
    {
        var whole = $"{Title()}\n{Text(escape: text => text.Replace("&", "&amp;", StringComparison.Ordinal))}";
        var plain = new JsonObject
        {
            ["type"] = "plain_text",
            ["text"] = whole,
            ["emoji"] = false,
        };
        return new()
        {
            ["text"] = whole,
            ["mrkdwn"] = false,
            ["blocks"] = new JsonArray(new JsonObject { ["type"] = "section", ["text"] = plain }),
        };
    }

    /// <summary>Discord formats nothing in a block of code.</summary>
    private JsonObject ForDiscord() =>
        new()
        {
            ["content"] = $"```\n{Title()}\n{Text(escape: text => text)}\n```",
            ["allowed_mentions"] = new JsonObject { ["parse"] = new JsonArray() },
        };

    private JsonObject ForAlertmanager(Alert alert)
    {
        var notice = alert.Notice!;
        var end = notice.EndedAt ?? Now + (IsTest ? TestValidity : Validity);
        var labels = new JsonObject
        {
            ["alertname"] = "SwarmFailure",
            ["cluster"] = ClusterId,
            ["topic"] = Inert(alert.Topic),
            ["subject"] = Inert(alert.Subject),
            ["node"] = alert.NodeId,

            // An empty label is the same as none.
            ["severity"] = notice.Severity,
        };
        return new()
        {
            ["labels"] = labels,
            ["annotations"] = new JsonObject { ["summary"] = Inert(notice.Text), ["description"] = Inert(notice.Remedy) },

            // It refuses an end before the start, which a clock that was set back would give.
            ["startsAt"] = notice.Since < end ? notice.Since : end,
            ["endsAt"] = end,
        };
    }

    private string Title()
    {
        var counts = Alerts
            .OrderBy(alert => !alert.IsOpen())
            .CountBy(alert => alert.IsOpen() ? "failing" : "resolved")
            .Select(count => $"{count.Value} {count.Key}");
        return $"Swarm ({Receiver.Name}): {(IsTest ? "test" : string.Join(", ", counts))}";
    }

    /// <summary>A lost node comes first, because it is often the cause of the rest.</summary>
    private string Text(Func<string, string> escape)
    {
        var entries = Alerts
            .OrderBy(alert => (!alert.IsOpen(), alert.Topic != ClusterFailures.NodeTopic))
            .Select(alert => escape(Inert(EntryOf(alert.Notice!))));
        List<string> shown = [];
        var room = MaxBytes;
        foreach (var entry in entries)
        {
            if (Encoding.UTF8.GetByteCount(entry) + 1 is var size && size <= room)
            {
                shown.Add(entry);
                room -= size;
            }
        }

        if (shown.Count < Alerts.Count)
        {
            shown.Add($"... and {Alerts.Count - shown.Count} more; swarm alert ls lists what is failing");
        }

        return string.Join('\n', shown);
    }

    private string EntryOf(AlertNotice notice) =>
        notice.EndedAt switch
        {
            _ when IsTest => notice.Text,
            null => $"FAILING since {notice.Since:u}: {notice.Text}\n  Next: {notice.Remedy}",
            var end => $"RESOLVED at {end:u} (began {notice.Since:u}): {notice.Text}",
        };
}
