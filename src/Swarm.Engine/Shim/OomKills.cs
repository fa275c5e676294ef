using System.Buffers.Text;
using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Swarm.Linux;

namespace Swarm.Engine.Shim;

/// <summary>
/// Follows the out-of-memory kills in a cgroup: the "oom_kill N" line of memory.events (v2) or memory.oom_control (v1).
/// </summary>
internal sealed class OomKills(string path, Epoll epoll)
{
    /// <summary>Version 1 notifies before it kills, so the counter is read again for a second.</summary>
    private const int Rereads = 20,
        RereadMilliseconds = 50;

    private SafeFileHandle? _file;
    private int _rereads;

    private static ReadOnlySpan<byte> Prefix => "\noom_kill "u8;

    public int Count { get; private set; }

    /// <summary>Has an event when the counter may have changed; -1 if there is none.</summary>
    public int Watched { get; private set; } = -1;

    /// <summary>Milliseconds until <see cref="Update"/> is due without an event; -1 if it is not.</summary>
    public int Timeout => _rereads > 0 ? RereadMilliseconds : -1;

    private bool IsVersion1 => path.EndsWith("oom_control", StringComparison.Ordinal);

    /// <summary>Begins once the runtime has made the cgroup. A container without a memory cgroup has no kills.</summary>
    public void Start()
    {
        if (path.Length == 0 || !File.Exists(path))
        {
            return;
        }

        try
        {
            var fd = FileDescriptors.Open(path, FileDescriptors.ReadOnly);
            _file = new SafeFileHandle(fd, ownsHandle: true);
            Watched = IsVersion1 ? Subscribe(fd) : fd;
            epoll.Watch(Watched, IsVersion1 ? Epoll.In : Epoll.Priority);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"out-of-memory kills are not followed: {e.Message}");
        }
    }

    /// <summary>Reads the counter, which also clears the event. Returns whether it has grown.</summary>
    public bool Update()
    {
        if (_file is null)
        {
            return false;
        }

        Span<byte> text = stackalloc byte[512];
        _rereads = IsVersion1 && FileDescriptors.Read(Watched, text) > 0 ? Rereads : Math.Max(_rereads - 1, 0);
        try
        {
            text = text[..RandomAccess.Read(_file, text, 0)];
        }
        catch (IOException)
        {
            // The cgroup was removed, and its file would have an event for ever.
            epoll.Forget(Watched);
            _file.Dispose();
            (_file, Watched, _rereads) = (null, -1, 0);
            return false;
        }

        var at = text.IndexOf(Prefix);
        if (at < 0 || !Utf8Parser.TryParse(text[(at + Prefix.Length)..], out int count, out _) || count <= Count)
        {
            return false;
        }

        Count = count;
        return true;
    }

    private int Subscribe(int file)
    {
        var counter = FileDescriptors.EventCounter();
        var control = Path.Combine(Path.GetDirectoryName(path)!, "cgroup.event_control");
        File.WriteAllText(control, string.Create(CultureInfo.InvariantCulture, $"{counter} {file}"));
        return counter;
    }
}
