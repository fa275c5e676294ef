using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Swarm.Linux;

/// <summary>Reads records that may be damaged. Such a file is never deleted or overwritten, and the daemon reports it.</summary>
public static class DamagedFile
{
    public const string Pattern = "*.damaged-*";

    /// <summary>Returns <c>null</c> if the file is missing or damaged.</summary>
    public static T? Read<T>(string path, JsonTypeInfo<T> type, Func<T, bool> isValid)
        where T : class
    {
        try
        {
            return File.Exists(path) && JsonSerializer.Deserialize(File.ReadAllBytes(path), type) is { } record && isValid(record)
                ? record
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Like <see cref="Read"/>, for a file that the daemon is going to write again.</summary>
    public static T? ReadOrKeep<T>(string path, JsonTypeInfo<T> type, Func<T, bool> isValid)
        where T : class
    {
        var record = Read(path, type, isValid);
        if (record is null && File.Exists(path))
        {
            Keep(path);
        }

        return record;
    }

    /// <summary>Gives the file a name that no cleanup deletes, and that the daemon reports.</summary>
    public static void Keep(string path)
    {
        File.Move(path, KeptName(path));
        DurableFile.SyncDirectory(Path.GetDirectoryName(path)!);
    }

    /// <summary>Like <see cref="Keep"/>, and puts sound content in its place. The path has a file at every moment.</summary>
    public static void Replace(string path, byte[] content)
    {
        File.Copy(path, KeptName(path));
        DurableFile.Write(path, content);
    }

    private static string KeptName(string path) => $"{path}.damaged-{Guid.NewGuid().ToString("N")[..8]}";
}
