using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Security.Audit;

/// <summary>
/// Stores records as lines of JSON. A full file replaces its predecessor, so at most two exist. Writes are not synced: they survive the
/// daemon, but a power cut may lose the last seconds. Not thread-safe.
/// </summary>
internal sealed partial class AuditFile(string path) : IDisposable
{
    internal static readonly long MaxSize = Thresholds.Current.AuditFileBytes;

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private static readonly FileStreamOptions Appending = new()
    {
        Mode = FileMode.OpenOrCreate,
        Access = FileAccess.ReadWrite,
        Share = FileShare.ReadWrite,
        UnixCreateMode = OwnerOnly,
        BufferSize = 0,
    };

    private FileStream? _open;
    private FileIdentity? _identity;

    private string Predecessor => path + ".1";

    /// <exception cref="IOException">The disk is full or broken.</exception>
    internal void Append(AuditRecord record)
    {
        var line = new Line(record.Id, record.Time, record.Who, record.From, record.Action, record.Details, record.Result);
        byte[] bytes = [.. JsonSerializer.SerializeToUtf8Bytes(line, LineJson.Default.Line), (byte)'\n'];
        if (_open is null || HasChanged(_open))
        {
            Reopen();
        }

        if (_open.Position + bytes.Length >= MaxSize)
        {
            File.Move(path, Predecessor, overwrite: true);
            Reopen();
        }

        _open.Write(bytes);
    }

    public void Dispose()
    {
        _open?.Dispose();
        _open = null;
    }

    /// <summary>Opens the files, oldest first. They can be read while more is appended.</summary>
    internal List<StreamReader> Open() =>
        [
            .. new[] { Predecessor, path }
                .Where(File.Exists)
                .Select(file => new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite))),
        ];

    /// <summary>Returns <c>null</c> for a line that a full disk or a power cut has left incomplete.</summary>
    internal static AuditRecord? Parse(string text)
    {
        try
        {
            return JsonSerializer.Deserialize(text, LineJson.Default.Line) is { } line
                ? new AuditRecord
                {
                    Id = line.Id,
                    Time = line.Time,
                    Who = line.Who,
                    From = line.From,
                    Action = line.Action,
                    Details = line.Details,
                    Result = line.Result,
                }
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>A failed write may have left half a line, and another program may have cut, deleted or replaced the file.</summary>
    private bool HasChanged(FileStream open) => open.Position != open.Length || FileIdentity.Of(path) != _identity;

    [MemberNotNull(nameof(_open))]
    private void Reopen()
    {
        Dispose();
        Directory.CreateDirectory(Path.GetDirectoryName(path)!, OwnerOnly | UnixFileMode.UserExecute);
        var file = new FileStream(path, Appending);
        try
        {
            file.Position = Math.Max(0, file.Length - 1);
            var endsWithHalfALine = file.ReadByte() is not (-1 or '\n');
            file.Write(endsWithHalfALine ? "\n"u8 : []);
            (_open, _identity) = (file, FileIdentity.Of(file.SafeFileHandle));
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    private sealed record Line(string Id, DateTimeOffset Time, string Who, string From, string Action, string Details, string Result);

    [JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(Line))]
    private sealed partial class LineJson : JsonSerializerContext;
}
