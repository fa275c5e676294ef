using Swarm.Model;

namespace Swarm.Manager.Labels;

/// <summary>The labels `swarm.update*` of a service (docs/reference/automatic-updates.md).</summary>
public sealed class UpdateSettings
{
    public const string Label = "swarm.update";

    private const string Digest = "digest";
    private const string CredentialsLabel = Label + ".credentials";
    private static readonly TimeSpan DefaultInterval = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(10);

    private readonly UpdateWindow? _window;
    private readonly TimeZoneInfo _zone;

    private UpdateSettings(ServiceSpec spec, LabelGroup labels)
    {
        labels.EnsureOnly("interval", "window", "timezone", "timeout", "credentials", "canary");
        Follows = spec.Annotations.Labels.GetValueOrDefault(Label) switch
        {
            null or "" or "off" => false,
            Digest => true,
            _ => throw new FormatException($"invalid value of label {Label}: expected digest or off"),
        };
        UsesManagerCredentials = labels.Text("credentials") switch
        {
            null or "service" => false,
            "manager" => true,
            _ => throw labels.Invalid("credentials", "service or manager"),
        };
        Interval = labels.Text("interval") == "off" ? null : labels.Duration("interval", MinInterval) ?? DefaultInterval;
        Timeout = labels.Duration("timeout", TimeSpan.FromSeconds(1)) ?? UpdateDeadline.Default;
        _zone = labels.Zone("timezone");
        _window = labels.Text("window") is { } window
            ? UpdateWindow.TryParse(window) ?? throw labels.Invalid("window", "[DAYS ]HH:MM-HH:MM, such as \"Mon-Fri 02:00-05:00\"")
            : null;
        var image = spec.Task.Container.Image;
        if (Follows && image.Contains('@', StringComparison.Ordinal) && !HasTag(image.Split('@')[0]))
        {
            throw new FormatException($"label {Label}={Digest} needs an image with a tag, but this one has only a digest");
        }
    }

    /// <summary>Whether the service follows the tag of its image.</summary>
    public bool Follows { get; }

    /// <summary>Whether the managers provide and renew the credentials for the registry.</summary>
    public bool UsesManagerCredentials { get; }

    /// <summary>Time between two checks, or <c>null</c> if the tag is checked only on request.</summary>
    public TimeSpan? Interval { get; }

    /// <inheritdoc cref="ImageUpdate.Timeout"/>
    public TimeSpan Timeout { get; }

    /// <summary>Returns whether the service asks to follow its tag, even if its other labels are invalid.</summary>
    public static bool IsFollowing(ServiceSpec spec) => spec.Annotations.Labels.GetValueOrDefault(Label) == Digest;

    public static bool IsUsed(ServiceSpec spec) =>
        IsFollowing(spec) || spec.Annotations.Labels.GetValueOrDefault(CredentialsLabel) == "manager";

    /// <summary>Returns <c>null</c> for a service that uses none of the features.</summary>
    /// <exception cref="FormatException">A label is invalid, or this machine lacks the time zone.</exception>
    public static UpdateSettings? Of(ServiceSpec spec) =>
        spec.Annotations.Labels.ContainsKey(Label) || spec.Annotations.Labels.ContainsKey(CredentialsLabel)
            ? new UpdateSettings(spec, new LabelGroup(spec.Annotations.Labels, Label))
            : null;

    /// <summary>Returns an image without its digest and with a tag: app:latest for app.</summary>
    public static string TagOf(string image) => image.Split('@')[0] is var name && HasTag(name) ? name : name + ":latest";

    /// <summary>Returns whether an update may start at this time.</summary>
    public bool IsOpen(DateTimeOffset now) => _window?.Contains(TimeZoneInfo.ConvertTime(now, _zone)) ?? true;

    private static bool HasTag(string name) => name.LastIndexOf(':') > name.LastIndexOf('/');
}
