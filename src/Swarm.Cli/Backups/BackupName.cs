using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Swarm.Cli.Backups;

/// <summary>
/// The name of a backup at a location: `cluster_TIME_ORIGIN.backup`, `volume-NAME_TIME_ORIGIN.backup` or `path-NAME_TIME_ORIGIN.backup`.
/// It is also a valid tag.
/// </summary>
/// <param name="Volume">The <see cref="LabelOf">label</see> of a volume or a path, or <c>null</c> for the state of a cluster.</param>
/// <param name="Origin">The start of the cluster's id, or a <see cref="VolumeOrigin"/>. Older versions wrote a host name instead.</param>
internal sealed partial record BackupName(string? Volume, DateTimeOffset Time, string Origin)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";
    private const string Extension = ".backup";
    private const string State = "cluster";
    private const string VolumePrefix = "volume-";
    private const string PathPrefix = "path-";
    private const string BlobPrefix = "blob-";

    /// <summary>The length of an anonymous volume's name, which would not fit into a tag.</summary>
    private const int LongName = 64;

    private const int LabelStart = 20;
    private const int LabelHashSize = 4;
    private const int RandomDigits = 5;

    /// <summary>Set for `blob-MARK_TIME_CLUSTER.backup`, which has a part of an image or sent files. See <see cref="BlobKey"/>.</summary>
    public string? Blob { get; init; }

    /// <summary>Milliseconds, `s` for a member of a set, and random digits. Blobs and older names have no such unique part.</summary>
    public string? Mark { get; private init; }

    public bool IsState => Volume is null && Blob is null;

    public bool IsPath => Volume is ['/', ..];

    /// <summary>Whether it was written for a set, whose state may not exist yet.</summary>
    public bool IsOfSet => Mark?.Contains('s', StringComparison.Ordinal) == true;

    private string Subject =>
        this switch
        {
            { Blob: { } mark } => BlobPrefix + mark,
            { Volume: ['/', .. var label] } => PathPrefix + label,
            { Volume: { } name } => VolumePrefix + name,
            _ => State,
        };

    public VolumeOrigin? Source => VolumeOrigin.TryParse(Origin);

    public string Series => Source?.Series ?? Origin;

    /// <summary>Older versions wrote long names in full.</summary>
    private string? Label => Volume is null || IsPath ? Volume : LabelOf(Volume);

    /// <param name="volume">The name of a volume, an absolute path, or <c>null</c> for the state.</param>
    public static BackupName New(string? volume, DateTimeOffset time, string origin, bool isOfSet = false) =>
        new(volume is null ? null : LabelOf(volume), DateTimeOffset.FromUnixTimeMilliseconds(time.ToUnixTimeMilliseconds()), origin)
        {
            Mark = $"{time.Millisecond:000}{(isOfSet ? "s" : "")}{RandomNumberGenerator.GetHexString(RandomDigits, lowercase: true)}",
        };

    /// <summary>Replaces the characters that an origin must not have.</summary>
    public static string OriginOf(string text) =>
        text.Length == 0 ? "unknown" : string.Concat(text.Select(one => char.IsAsciiLetterOrDigit(one) || one == '.' ? one : '-'));

    /// <summary>Returns <c>null</c> for other files, which are never listed or deleted.</summary>
    public static BackupName? TryParse(string text)
    {
        if (
            !text.EndsWith(Extension, StringComparison.Ordinal)
            || text[..^Extension.Length].Split('_') is not [_, .., var stamp, var origin] parts
            || TryParseStamp(stamp) is not var (time, mark)
            || origin != OriginOf(origin)
            || text.Contains('/', StringComparison.Ordinal)
        )
        {
            return null;
        }

        var (subject, state) = (string.Join('_', parts[..^2]), new BackupName(null, time, origin) { Mark = mark });
        return subject switch
        {
            State => state,
            _ when subject.StartsWith(VolumePrefix, StringComparison.Ordinal) => state with { Volume = subject[VolumePrefix.Length..] },
            _ when subject.StartsWith(PathPrefix, StringComparison.Ordinal) => state with { Volume = "/" + subject[PathPrefix.Length..] },
            _ when subject.StartsWith(BlobPrefix, StringComparison.Ordinal) => state with { Blob = subject[BlobPrefix.Length..] },
            _ => null,
        };
    }

    /// <summary>Returns whether this is a backup of a volume or a path, or of the state for <c>null</c>.</summary>
    public bool Has(string? volume) => Blob is null && Label == (volume is null ? null : LabelOf(volume));

    /// <summary>Returns whether a file has what this name says, and not another backup that was put in its place.</summary>
    public bool Describes(BackupInfo info) => Has(info.Volume) && Mark == info.Mark;

    public bool IsOfSameSeries(BackupName other) => (other.Label, other.Blob, other.Series) == (Label, Blob, Series);

    /// <summary>
    /// Returns the backups of the same thing in the same series that exceed the number to keep. This one is always kept,
    /// even if a wrong clock has dated others after it.
    /// </summary>
    public IEnumerable<BackupName> Surplus(IEnumerable<BackupName> all, int keep) =>
        all.Where(one => IsOfSameSeries(one) && $"{one}" != $"{this}").OrderByDescending(one => one.Time).Skip(keep - 1);

    public override string ToString() =>
        $"{Subject}_{Time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)}{(Mark is null ? "" : "-" + Mark)}"
        + $"_{Origin}{Extension}";

    /// <summary>A path and a long name become their start and a hash. The label of a path keeps its first slash.</summary>
    private static string LabelOf(string name)
    {
        var isPath = name.StartsWith('/');
        if (!isPath && name.Length < LongName)
        {
            return name;
        }

        var start = OriginOf(string.Concat(name.Trim('/').Take(LabelStart)));
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name.TrimEnd('/'))), 0, LabelHashSize);
        return $"{(isPath ? "/" : "")}{start}-{hash}";
    }

    private static (DateTimeOffset Time, string? Mark)? TryParseStamp(string stamp)
    {
        var parts = stamp.Split('-', 2);
        if (!DateTimeOffset.TryParseExact(parts[0], TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time))
        {
            return null;
        }

        return parts switch
        {
            [_] => (time, null),
            [_, var mark] when MarkPattern().IsMatch(mark) => (
                time.AddMilliseconds(int.Parse(mark[..3], CultureInfo.InvariantCulture)),
                mark
            ),
            _ => null,
        };
    }

    [GeneratedRegex(@"^[0-9]{3}s?[0-9a-f]+\z")]
    private static partial Regex MarkPattern();
}
