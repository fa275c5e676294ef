using System.Collections.Concurrent;
using Microsoft.Win32.SafeHandles;
using Swarm.Linux;

namespace Swarm.Engine.Runtime;

/// <summary>
/// The thread that starts all child processes of the engine. On hosts in hybrid cgroup mode it has a mount namespace
/// without the unified cgroup tree, because crun refuses to work with both. Child processes inherit the namespace,
/// which disappears with the last of them.
/// </summary>
public sealed class RuntimeThread : IDisposable
{
    private const int MaximumQueue = 4096;
    private readonly BlockingCollection<Action> _work = new(MaximumQueue);
    private readonly Thread _thread;

    /// <param name="hasCrun">Whether containers may use crun. Other runtimes do not need the mount namespace.</param>
    /// <param name="sharedPaths">Folders that become shared mounts, so that containers see later mounts below them.</param>
    /// <exception cref="IOException">The mount namespace could not be created.</exception>
    public RuntimeThread(CgroupLayout layout, bool hasCrun, IReadOnlyList<string> sharedPaths)
    {
        var hidesUnifiedTree = HidesUnifiedTree(layout, hasCrun);
        ShareFolders(layout, hasCrun, sharedPaths);
        var entered = new TaskCompletionSource();
        _thread = new Thread(() => Loop(hidesUnifiedTree, entered)) { IsBackground = true, Name = "runtime" };
        _thread.Start();
        entered.Task.GetAwaiter().GetResult();
    }

    /// <summary>
    /// Turns folders into shared mounts if the thread needs it. Call this before anything is mounted below them: the
    /// new mount would hide earlier ones, which could then be neither used nor removed.
    /// </summary>
    public static void ShareFolders(CgroupLayout layout, bool hasCrun, IReadOnlyList<string> folders)
    {
        foreach (var folder in folders.Where(folder => HidesUnifiedTree(layout, hasCrun) && !IsSharedMount(folder)))
        {
            Directory.CreateDirectory(folder);
            MountNamespace.MakeShared(folder);
        }
    }

    /// <summary>Runs a short action on the thread.</summary>
    public Task<T> InvokeAsync<T>(Func<T> action)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _work.Add(() =>
        {
            try
            {
                done.SetResult(action());
            }
            catch (Exception e)
            {
                done.SetException(e);
            }
        });
        return done.Task;
    }

    /// <summary>Sealed copies of runtimes, for use on this thread only.</summary>
    internal SealedRuntimes Copies { get; } = new();

    public void Dispose()
    {
        _work.CompleteAdding();
        _thread.Join();
        Copies.Dispose();
        _work.Dispose();
    }

    private static bool HidesUnifiedTree(CgroupLayout layout, bool hasCrun) =>
        hasCrun && layout is { Mode: CgroupMode.Hybrid, UnifiedHasControllers: true };

    private static bool IsSharedMount(string path) =>
        MountInfo.Read().Exists(mount => mount.IsShared && mount.Target == Path.GetFullPath(path));

    /// <summary>
    /// Replaces the cgroup mounts by a folder with only the v1 hierarchies. Unmounting the unified tree is not enough:
    /// crun would create a folder for each container at its mount point and never remove it.
    /// </summary>
    private static void ShowControllersOnly()
    {
        var links = new List<(string Path, string Target)>();
        var folders = new List<(string Path, SafeFileHandle Handle)>();
        foreach (var path in Directory.GetDirectories(CgroupLayout.Root).Where(path => path != CgroupLayout.Unified))
        {
            if (new DirectoryInfo(path).LinkTarget is { } target)
            {
                links.Add((path, target)); // cpu is a link to cpu,cpuacct where the two are one
            }
            else
            {
                folders.Add(
                    (
                        path,
                        new SafeFileHandle(
                            FileDescriptors.Open(path, FileDescriptors.PathOnly | FileDescriptors.Directory),
                            ownsHandle: true
                        )
                    )
                );
            }
        }

        MountNamespace.MountNew("tmpfs", "tmpfs", CgroupLayout.Root, "mode=755");
        foreach (var (path, handle) in folders)
        {
            using (handle)
            {
                Directory.CreateDirectory(path);
                MountNamespace.BindDirectory(handle, path);
            }
        }

        foreach (var (path, target) in links)
        {
            Directory.CreateSymbolicLink(path, target);
        }
    }

    private void Loop(bool hidesUnifiedTree, TaskCompletionSource entered)
    {
        try
        {
            if (hidesUnifiedTree)
            {
                MountNamespace.Enter();
                ShowControllersOnly();
            }

            entered.SetResult();
        }
        catch (IOException e)
        {
            entered.SetException(e);
            return;
        }

        foreach (var action in _work.GetConsumingEnumerable())
        {
            action();
        }
    }
}
