using System.Text;
using Google.Protobuf;
using Swarm.BuildKit.Protocol;
using Swarm.Linux;
using Swarm.Registry;

namespace Swarm.BuildKit.History;

/// <summary>
/// The files of the build history, one for each build. A file has two length-delimited messages: the record, and the details
/// that are read only on request.
/// </summary>
internal sealed class HistoryFiles(string folder)
{
    /// <summary>Reads all records. Deletes files that are incomplete or damaged.</summary>
    /// <param name="damaged">Receives the error and the path of each damaged file.</param>
    public List<BuildHistoryRecord> ReadAll(Action<Exception, string> damaged)
    {
        var records = new List<BuildHistoryRecord>();
        var files = Directory.Exists(folder) ? Directory.GetFiles(folder) : [];
        foreach (var path in files.Where(OwnNames.IsBuildRecord))
        {
            try
            {
                if (Read(path) is { CreatedAt: not null } record && PathOf(record.Ref) == path)
                {
                    records.Add(record);
                    continue;
                }
            }
            catch (InvalidProtocolBufferException e)
            {
                damaged(e, path);
            }

            File.Delete(path);
        }

        return records;

        static BuildHistoryRecord Read(string path)
        {
            using var file = File.OpenRead(path);
            return BuildHistoryRecord.Parser.ParseDelimitedFrom(file);
        }
    }

    /// <exception cref="IOException">The file is missing or damaged.</exception>
    public BuildDetails ReadDetails(string build)
    {
        using var file = File.OpenRead(PathOf(build));
        BuildHistoryRecord.Parser.ParseDelimitedFrom(file);
        return BuildDetails.Parser.ParseDelimitedFrom(file);
    }

    public void Write(BuildHistoryRecord record, BuildDetails details)
    {
        using var content = new MemoryStream();
        record.WriteDelimitedTo(content);
        details.WriteDelimitedTo(content);
        Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        DurableFile.Write(PathOf(record.Ref), content.GetBuffer().AsSpan(0, (int)content.Length));
    }

    public void Delete(string build) => File.Delete(PathOf(build));

    /// <summary>The client chooses the id of a build, so it is not a safe name for a file.</summary>
    private string PathOf(string build) => Path.Combine(folder, Digest.Of(Encoding.UTF8.GetBytes(build)).Hex);
}
