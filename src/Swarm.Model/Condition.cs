using MessagePack;

namespace Swarm.Model;

/// <summary>A problem that a node reports for as long as it lasts (docs/reference/conditions.md).</summary>
[MessagePackObject]
public sealed record Condition : VersionedRecord
{
    /// <summary>The most conditions that a node reports, and the most characters in each of their texts.</summary>
    public const int MaxPerNode = 32,
        MaxText = 500;

    public const string ListenerTopic = "listener";

    /// <summary>The subjects of the proxy's two listeners.</summary>
    public const string HttpProxy = "the HTTP proxy",
        HttpsProxy = "the HTTPS proxy";

    /// <summary>A node with a failure of this topic cannot start tasks.</summary>
    public const string StorageTopic = "storage";

    /// <summary>Each node whose proxy cannot serve a site reports this topic.</summary>
    public const string SiteTopic = "site";

    /// <summary>The kind of problem, such as network or ports.</summary>
    [Key(0)]
    public string Topic { get; init; } = "";

    /// <summary>What has the problem, such as the name of a network. Unique within the topic.</summary>
    [Key(1)]
    public string Subject { get; init; } = "";

    [Key(2)]
    public string Message { get; init; } = "";

    [Key(3)]
    public string Remedy { get; init; } = "";

    /// <summary>True if everything still works.</summary>
    [Key(4)]
    public bool IsWarning { get; init; }

    /// <summary>When the problem began, by the node's clock.</summary>
    [Key(5)]
    public DateTimeOffset Since { get; init; }

    /// <summary>Whether it is about an event, and stays for some time after it.</summary>
    [Key(6)]
    public bool IsIncident { get; init; }

    [IgnoreMember]
    public string Level => IsWarning ? "warning" : "failure";

    public static Condition Failure(string topic, string subject, string message, string remedy) =>
        new()
        {
            Topic = topic,
            Subject = subject,
            Message = message,
            Remedy = remedy,
        };

    public static Condition Warning(string topic, string subject, string message, string remedy) =>
        Failure(topic, subject, message, remedy) with
        {
            IsWarning = true,
        };

    /// <summary>A loop of the daemon has thrown an exception, and was restarted.</summary>
    public static Condition OfLoop(string name, Exception failure) =>
        Failure("loop", name, $"the loop \"{name}\" failed and was restarted: {failure.Message}", "read the log: journalctl -u swarm");

    /// <summary>A server of the daemon cannot open its port.</summary>
    /// <param name="server">The subject of the message, such as "the registry".</param>
    public static Condition OfListener(string server, int port, string reason) =>
        Failure(
            ListenerTopic,
            server,
            $"{server} cannot listen on port {port}: {reason}",
            $"choose another port, or stop the program that has this one; ss -lnp --tcp sport {port} names it"
        );

    /// <summary>The data root refuses a write, which the daemon repeats.</summary>
    public static Condition OfWrite(string what, string reason) =>
        Failure(StorageTopic, what, $"cannot write {what}: {reason}", "make room on the disk of the data root, or repair it");

    /// <summary>Returns a copy whose texts are short and safe to print.</summary>
    public Condition Printable() =>
        new()
        {
            Topic = Printable(Topic),
            Subject = Printable(Subject),
            Message = Printable(Message),
            Remedy = Printable(Remedy),
            IsWarning = IsWarning,
            Since = Since,
            IsIncident = IsIncident,
        };

    public static string Printable(string? text) => TerminalText.Printable(string.Concat((text ?? "").EnumerateRunes().Take(MaxText)));
}
