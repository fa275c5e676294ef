using Swarm.Images;
using Swarm.Linux;

namespace Swarm.Engine.Volumes;

/// <summary>
/// Creates and deletes the directories of volumes under the names .creating-ID and .removing-ID, so that the next start can tell what a
/// crash has left from the data of others.
/// </summary>
public sealed partial class VolumeStore
{
    private void CreateFolder(VolumeRecord record)
    {
        var folder = Path.Combine(_root, record.Name);
        RefuseUnknownData(record.Name);
        if (Directory.Exists(folder))
        {
            // It may be the mount point of an empty disk, which cannot be replaced.
            CreateData(folder);
            WriteRecord(folder, record);
            return;
        }

        var unfinished = Path.Combine(_root, $".creating-{Guid.NewGuid():N}");
        try
        {
            CreateData(unfinished);
            DurableFile.Write(Path.Combine(unfinished, RecordName), Encode(record));
            Directory.Move(unfinished, folder);
        }
        catch
        {
            DeleteFiles(unfinished);
            throw;
        }
    }

    /// <summary>Makes a directory cease to be a volume, and returns where its files are then.</summary>
    private string BeginRemoval(string folder)
    {
        var unfinished = Path.Combine(_root, $".removing-{Guid.NewGuid():N}");
        if (FileDescriptors.Rename(folder, unfinished))
        {
            return unfinished;
        }

        // A full disk may have no room for the new name, and removing a volume is the way to free some.
        File.Delete(Path.Combine(folder, RecordName));
        DurableFile.SyncDirectory(folder);
        return folder;
    }

    /// <summary>Keeps a volume from taking over unknown files, which its removal would delete.</summary>
    /// <exception cref="EngineException">409: something that is no volume has the name, and contains files.</exception>
    private void RefuseUnknownData(string name)
    {
        var folder = Path.Combine(_root, name);
        if (Find(name) is null && (File.Exists(folder) || (Directory.Exists(folder) && HasData(new DirectoryInfo(folder)))))
        {
            throw EngineException.Conflict(
                $"create {name}: {folder} has files, but is not a volume of this daemon: move it away, or choose another name"
            );
        }
    }

    /// <summary>Ignores what a new file system has, and what earlier versions left of an interrupted creation.</summary>
    private static bool HasData(DirectoryInfo folder) =>
        folder.LinkTarget is not null
        || folder
            .EnumerateFileSystemInfos()
            .Any(entry =>
                entry is DirectoryInfo { Name: DataName or "lost+found" } inner ? HasData(inner) : entry.Name != RecordName + ".tmp"
            );
}
