using System.Text;
using System.Text.Json;
using Swarm.Images.Archives;
using Swarm.Linux;

namespace Swarm.Lab.State;

/// <summary>
/// Stores the labs' records, one JSON file each. Writes are durable, so that `down` works even after a crash of `up`.
/// </summary>
public sealed class LabStore(LabHost host)
{
    private string CurrentFile => Path.Combine(host.DataRoot, ".current");

    /// <summary>Returns the names of all labs, sorted.</summary>
    public IReadOnlyList<string> Names() =>
        !Directory.Exists(host.DataRoot)
            ? []
            :
            [
                .. Directory
                    .EnumerateDirectories(host.DataRoot)
                    .Select(d => Path.GetFileName(d)!)
                    .Where(name => File.Exists(host.StateFile(name)))
                    .Order(StringComparer.Ordinal),
            ];

    /// <summary>The lab that was created or selected last, or null if there is none. Those of a process come after all others.</summary>
    public string? Current
    {
        get
        {
            var labs = Names().Select(Find).OfType<LabRecord>().ToList();
            return (labs.Find(lab => lab.Name == Selected) ?? labs.MaxBy(lab => (lab.Owner is null, lab.Created)))?.Name;
        }
    }

    /// <summary>The lab that was selected last. It may no longer exist.</summary>
    internal string? Selected
    {
        get
        {
            try
            {
                return File.ReadAllText(CurrentFile);
            }
            catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
            {
                return null;
            }
        }
    }

    /// <summary>Makes a lab the current one.</summary>
    public void Select(string name) => DurableFile.Write(CurrentFile, Encoding.UTF8.GetBytes(name));

    public LabRecord? Find(string name)
    {
        try
        {
            var json = File.ReadAllBytes(host.StateFile(name));
            return JsonSerializer.Deserialize(json, LabJson.Default.LabRecord)?.Completed();
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (JsonException e)
        {
            throw new LabException(
                $"cannot read {host.StateFile(name)} ({e.Message}): to take the lab down, delete the file and end the lab's processes",
                e
            );
        }
    }

    /// <exception cref="LabException">The lab does not exist.</exception>
    public LabRecord Get(string name) => Find(name) ?? throw new LabException($"there is no lab '{name}': {Hint()}");

    public void Save(LabRecord record)
    {
        Directory.CreateDirectory(host.LabData(record.Name));
        DurableFile.Write(host.StateFile(record.Name), JsonSerializer.SerializeToUtf8Bytes(record, LabJson.Default.LabRecord));
    }

    /// <summary>
    /// Deletes a lab's record and data. This is the last step of taking a lab down. The record goes last, so that an interrupted
    /// `down` can be repeated.
    /// </summary>
    public void Delete(string name)
    {
        var folder = new DirectoryInfo(host.LabData(name));
        if (!folder.Exists)
        {
            return;
        }

        foreach (var entry in folder.EnumerateFileSystemInfos().Where(entry => entry.FullName != host.StateFile(name)))
        {
            Tree.Delete(entry.FullName);
        }

        if (Selected == name)
        {
            File.Delete(CurrentFile);
        }

        Tree.Delete(folder.FullName);
    }

    private string Hint()
    {
        var names = Names();
        return names.Count == 0 ? "create one with 'swarm lab up'" : "existing labs are " + string.Join(", ", names);
    }
}
