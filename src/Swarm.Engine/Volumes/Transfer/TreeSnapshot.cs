using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Images.Archives;
using Swarm.Images.Layers;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Engine.Volumes.Transfer;

/// <summary>
/// A copy of a tree, to which the tree can return. That rewrites only the files that have changed since the two were last equal. Nothing
/// else may change the tree meanwhile. Blocking.
/// </summary>
/// <param name="folder">Has the copy, the list of its entries, and the stamps that the tree's files had when they last equalled it.</param>
public sealed class TreeSnapshot(string tree, string folder)
{
    private string Copy => Path.Combine(folder, "files");

    private string Listing => Path.Combine(folder, "listing");

    private string Stamps => Path.Combine(folder, "stamps");

    /// <exception cref="IOException">The disk has no room for the copy.</exception>
    public void Save(CancellationToken cancellation)
    {
        Directory.CreateDirectory(folder);
        using var from = OpenRoot(tree);
        using var listing = File.Create(Listing);
        var output = new TreeWriter(listing);
        TreeWalk.Run(from, (entry, _, _) => output.Write(entry), cancellation);
        output.Finish();
        listing.Position = 0;
        Receive(listing, from, Copy, cancellation);
    }

    /// <summary>Can be repeated after an interruption, because each write changes the stamp of its file.</summary>
    public void Restore(CancellationToken cancellation)
    {
        Directory.CreateDirectory(tree);
        var unchanged = UnchangedFiles(cancellation);
        using var listing = File.OpenRead(Listing);
        using var changes = new MemoryStream();
        var (input, output) = (new TreeReader(listing), new TreeWriter(changes));
        while (input.ReadEntry() is { } entry)
        {
            var isSame = entry.Kind == S_IFREG && unchanged.Contains(KeyOf(entry));
            output.Write(entry with { Change = isSame ? EntryChange.Same : EntryChange.New });
        }

        output.Finish();
        changes.Position = 0;
        using var from = OpenRoot(Copy);
        Receive(changes, from, tree, cancellation);
    }

    private static string KeyOf(TreeEntry entry) => Encoding.Latin1.GetString(entry.Path);

    private void Receive(Stream entries, SafeFileHandle from, string target, CancellationToken cancellation)
    {
        using var to = OpenRoot(Directory.CreateDirectory(target).FullName);
        var reserve = new DiskReserve(target, DiskSpace.Of, "the snapshot");
        new TreeReceiver(to, new TreeReader(entries), new TreeWriter(Stream.Null), static (_, _) => { }) { Fill = Fill }.Run();
        using (var stamps = File.Create(Stamps + ".new"))
        {
            var output = new TreeWriter(stamps);
            VisitFiles(output.Write, cancellation);
            output.Finish();
        }

        // The stamps vouch for the files, so those must be on the disk first.
        SyncFileSystem(to);
        File.Move(Stamps + ".new", Stamps, overwrite: true);

        bool Fill(TreeEntry entry, SafeFileHandle copy)
        {
            cancellation.ThrowIfCancellationRequested();
            byte[] path = [(byte)'.', .. entry.Path];
            path.AsSpan().Replace((byte)0, (byte)'/');
            using var file = OpenInRoot(from, path, O_NOFOLLOW, out var errno) ?? throw Failure("open", path, errno);
            FileCalls.SetLength(copy, entry.Size, path);
            foreach (var (start, end) in FileRanges.TryClone(file, copy) ? [] : FileRanges.DataOf(file, entry.Size, path))
            {
                reserve.Take(end - start);
                FileRanges.Copy(file, copy, start, end - start, path);
            }

            return true;
        }
    }

    private HashSet<string> UnchangedFiles(CancellationToken cancellation)
    {
        using var stamps = File.OpenRead(Stamps);
        var (known, unchanged) = (new KnownEntries(new TreeReader(stamps)), new HashSet<string>());
        VisitFiles(
            file =>
            {
                if (known.ChangeOf(file) == EntryChange.Same)
                {
                    unchanged.Add(KeyOf(file));
                }
            },
            cancellation
        );
        return unchanged;
    }

    /// <summary>Visits the regular files of the tree. Their entries have only what tells whether they have changed.</summary>
    private void VisitFiles(Action<TreeEntry> visit, CancellationToken cancellation)
    {
        using var root = OpenRoot(tree);
        TreeWalk.Visit(root, TreeWalk.Self, [], Describe, skips: null, cancellation);

        void Describe(SafeFileHandle parent, byte[] name, byte[] path, in Stat stat)
        {
            if (stat.Kind == S_IFREG)
            {
                var stamp = (stat.Inode, stat.Changed.Seconds, stat.Changed.Nanoseconds);
                visit(new TreeEntry(path, stat.Mode, []) { Size = (long)stat.Size, Stamp = stamp });
            }
        }
    }
}
