using Swarm.Engine.Volumes.Transfer;
using Swarm.Images.Layers;
using Swarm.Images.UserNamespaces;
using Swarm.Linux;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Engine.Volumes;

/// <summary>
/// A copy that passes bring up to date. Its manifest exists only while it describes what is on the disk, so a pass that was
/// interrupted is continued from the files themselves. Blocking, and for one pass at a time.
/// </summary>
public sealed class IncomingCopy
{
    internal const string ManifestName = "manifest";

    /// <summary>A pass writes to disk as it goes, so that its end has little to wait for.</summary>
    private const long SyncInterval = 32 << 20;

    private readonly Action _markWhole;
    private long _copied,
        _transferred;

    internal IncomingCopy(string name, string dataPath, Action markWhole) => (Name, DataPath, _markWhole) = (name, dataPath, markWhole);

    /// <summary>Bytes that the pass has dealt with, and those of them that it had to write. Any thread may read them.</summary>
    public (long Copied, long Transferred) Progress => (Volatile.Read(ref _copied), Volatile.Read(ref _transferred));

    internal string Name { get; }

    internal string DataPath { get; }

    internal string Folder => Path.GetDirectoryName(DataPath)!;

    private string Manifest => Path.Combine(Folder, ManifestName);

    private string NextManifest => Manifest + ".next";

    /// <summary>Makes sure that the copy has a manifest.</summary>
    /// <param name="size">Bytes of the whole volume.</param>
    /// <exception cref="IOException">The disk has no room for them.</exception>
    public void Prepare(long size, bool isFinal, CancellationToken cancellation)
    {
        if (!File.Exists(Manifest))
        {
            if (isFinal)
            {
                // Both nodes would have to read all data again, while the tasks are stopped.
                throw new IOException("the last copying was interrupted");
            }

            NewReserve().Take(size - TreeWalk.Measure(DataPath, cancellation).Size);
            WriteManifest(output => TreeSender.Scan(DataPath, output, cancellation));
        }
    }

    /// <summary>Returns the manifest for the source.</summary>
    public Stream OpenManifest() => File.OpenRead(Manifest);

    /// <summary>Applies the source's answer to the manifest, and writes it to disk.</summary>
    public void Apply(Stream changes) => Apply(new TreeReader(changes));

    private void Apply(TreeReader reader)
    {
        reader.WaitForStart();
        File.Delete(Manifest);
        DurableFile.SyncDirectory(Folder);
        using var root = OpenRoot(DataPath);
        var reserve = NewReserve();
        var (syncing, synced) = (Task.CompletedTask, 0L);
        WriteManifest(output =>
        {
            new TreeReceiver(root, reader, new TreeWriter(output), Advance).Run();
            syncing.GetAwaiter().GetResult();
        });

        void Advance(int length, bool isWritten)
        {
            Interlocked.Add(ref _copied, length);
            if (isWritten)
            {
                reserve.Take(length);
                Interlocked.Add(ref _transferred, length);
            }

            if (_transferred - synced >= SyncInterval && syncing.IsCompletedSuccessfully)
            {
                (syncing, synced) = (Task.Run(() => SyncFileSystem(root)), _transferred);
            }
        }
    }

    /// <summary>Compares the copy with what the source has described in the last pass, and declares it whole.</summary>
    public void Finish(CancellationToken cancellation)
    {
        Verify(cancellation);
        File.Delete(Manifest);
        _markWhole();
    }

    /// <summary>Makes a new copy whole, from a <see cref="TreeUpload"/>.</summary>
    internal void Receive(Stream tree, IdMap ids, CancellationToken cancellation)
    {
        Apply(new TreeReader(tree, ids));
        tree.CopyTo(Stream.Null);
        Verify(cancellation);
        File.Delete(Manifest);
        Fill(data => new SentFiles(data).MarkStreamed());
    }

    /// <summary>Compares the copy with its manifest. If they differ, the next pass reads the files themselves.</summary>
    internal void Verify(CancellationToken cancellation)
    {
        using var root = OpenRoot(DataPath);
        using var manifest = File.OpenRead(Manifest);
        try
        {
            TreeReceiver.Verify(root, manifest, cancellation);
        }
        catch (IOException)
        {
            File.Delete(Manifest);
            throw;
        }
    }

    /// <summary>Lets <paramref name="fill"/> write into the new directory, and declares the copy whole.</summary>
    internal void Fill(Action<string> fill)
    {
        using var root = OpenRoot(DataPath);
        fill(DataPath);
        SyncFileSystem(root);
        _markWhole();
    }

    internal DiskReserve NewReserve() => new(Path.GetDirectoryName(Folder)!, DiskSpace.Of, $"volume {Name}");

    private void WriteManifest(Action<Stream> write)
    {
        // syncfs(2) reports the errors of writes since its descriptor was opened.
        using var folder = OpenRoot(Folder);
        using (var output = File.Create(NextManifest))
        {
            write(output);
        }

        SyncFileSystem(folder);
        File.Move(NextManifest, Manifest, overwrite: true);
    }
}
