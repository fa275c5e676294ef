using System.Globalization;

namespace Swarm.Cli.Backups;

/// <summary>
/// The name of a backup at a location: `cluster_TIME_ORIGIN.backup` or `volume-NAME_TIME_ORIGIN.backup`. It is also a valid tag.
/// </summary>
/// <param name="Volume"><c>null</c> for the state of a cluster.</param>
/// <param name="Origin">The start of the cluster's id, or a <see cref="VolumeOrigin"/>. Older versions wrote a host name instead.</param>
internal sealed record BackupName(string? Volume, DateTimeOffset Time, string Origin)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";
    private const string Extension = ".backup";
    private const string State = "cluster";
    private const string VolumePrefix = "volume-";

    private const string BlobPrefix = "blob-";

    /// <summary>Set for `blob-MARK_TIME_CLUSTER.backup`, which has a part of an image or sent files. See <see cref="BlobKey"/>.</summary>
    public string? Blob { get; init; }

    public bool IsState => Volume is null && Blob is null;

    private string Subject =>
        this switch
        {
            { Blob: { } mark } => BlobPrefix + mark,
            { Volume: { } name } => VolumePrefix + name,
            _ => State,
        };

    public VolumeOrigin? Source => VolumeOrigin.TryParse(Origin);

    public string Series => Source?.Series ?? Origin;

    /// <summary>Replaces the characters that an origin must not have.</summary>
    public static string OriginOf(string text) =>
        text.Length == 0 ? "unknown" : string.Concat(text.Select(one => char.IsAsciiLetterOrDigit(one) || one == '.' ? one : '-'));

    /// <summary>Returns <c>null</c> for other files, which are never listed or deleted.</summary>
    public static BackupName? TryParse(string text)
    {
        if (
            !text.EndsWith(Extension, StringComparison.Ordinal)
            || text[..^Extension.Length].Split('_') is not [_, .., var stamp, var origin] parts
            || !DateTimeOffset.TryParseExact(stamp, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            || origin != OriginOf(origin)
            || text.Contains('/', StringComparison.Ordinal)
        )
        {
            return null;
        }

        var subject = string.Join('_', parts[..^2]);
        return subject switch
        {
            State => new BackupName(null, time, origin),
            _ when subject.StartsWith(VolumePrefix, StringComparison.Ordinal) => new(subject[VolumePrefix.Length..], time, origin),
            _ when subject.StartsWith(BlobPrefix, StringComparison.Ordinal) => new(null, time, origin)
            {
                Blob = subject[BlobPrefix.Length..],
            },
            _ => null,
        };
    }

    /// <summary>
    /// Returns the backups of the same thing in the same series that exceed the number to keep. This one is always kept,
    /// even if a wrong clock has dated others after it.
    /// </summary>
    public IEnumerable<BackupName> Surplus(IEnumerable<BackupName> all, int keep) =>
        all.Where(one => one.Subject == Subject && one.Series == Series && $"{one}" != $"{this}")
            .OrderByDescending(one => one.Time)
            .Skip(keep - 1);

    public override string ToString() =>
        $"{Subject}_{Time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)}" + $"_{Origin}{Extension}";
}
