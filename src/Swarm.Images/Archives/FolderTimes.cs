namespace Swarm.Images.Archives;

/// <summary>Sets the times of an archive's directories late, because each member that is extracted into one changes them.</summary>
/// <param name="set">Sets the time of the directory at a path.</param>
internal sealed class FolderTimes(Action<byte[], TarTime> set)
{
    /// <summary>Maximum memory of the waiting directories. An archive that is in the order of a tree loses nothing by it.</summary>
    private const int MaxBytes = 32 << 20;

    private const int BytesOfEntry = 64;

    private List<(byte[] Path, TarTime Time)> _waiting = [];
    private long _bytes;

    public void Add(byte[] path, TarTime time)
    {
        _waiting.Add((path, time));
        if ((_bytes += path.Length + BytesOfEntry) > MaxBytes)
        {
            // The directories above this one will get more members.
            var above = _waiting.Where(one => path.AsSpan().StartsWith(one.Path)).Reverse().DistinctBy(one => one.Path.Length).ToList();
            Flush();
            _waiting = above;
        }
    }

    public void Flush()
    {
        _waiting.ForEach(one => set(one.Path, one.Time));
        (_waiting, _bytes) = ([], 0);
    }
}
