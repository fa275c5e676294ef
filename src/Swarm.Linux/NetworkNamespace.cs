using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Swarm.Linux;

/// <summary>
/// A handle to a network namespace (network_namespaces(7)). A namespace belongs to a thread, so all work inside one
/// runs on a dedicated thread that ends afterwards. Threads of the pool never enter another namespace.
/// </summary>
public sealed partial class NetworkNamespace : IDisposable
{
    private const string ThreadLink = "/proc/thread-self/ns/net";

    private NetworkNamespace(SafeFileHandle handle, string path)
    {
        Handle = handle;
        Path = path;
    }

    /// <summary>
    /// An open descriptor of the namespace, as used by setns(2) and IFLA_NET_NS_FD. It keeps the namespace alive.
    /// </summary>
    public SafeFileHandle Handle { get; }

    /// <summary>The file through which the namespace was opened.</summary>
    public string Path { get; }

    /// <summary>The kernel's name for a namespace from <see cref="Current"/>, such as <c>net:[4026531840]</c>.</summary>
    private string? Name { get; init; }

    private static string? ThreadName => new FileInfo(ThreadLink).LinkTarget;

    /// <summary>Returns the namespace of this process.</summary>
    public static NetworkNamespace Current() => new(Native.OpenNamespace(ThreadLink), "/proc/self/ns/net") { Name = ThreadName };

    /// <summary>Opens the namespace bound to a file.</summary>
    /// <exception cref="IOException">No namespace is bound to <paramref name="path"/>.</exception>
    public static NetworkNamespace Open(string path) =>
        IsNamespace(path) ? new(Native.OpenNamespace(path), path) : throw new IOException($"no network namespace at {path}");

    /// <summary>
    /// Creates a namespace that contains only a loopback interface (down), and binds it to the file
    /// <paramref name="path"/>, which keeps it alive without a process. A file left by a crash before the bind is reused.
    /// </summary>
    /// <exception cref="IOException">The namespace already exists, or the kernel refuses.</exception>
    public static NetworkNamespace Create(string path) => Create(path, static () => true).Namespace;

    /// <summary>
    /// Like <see cref="Create(string)"/>, but runs <paramref name="inside"/> in the new namespace before it becomes
    /// visible to others.
    /// </summary>
    /// <inheritdoc cref="Create(string)"/>
    /// <param name="userNamespace">File of the user namespace that will own it, or empty for that of this process.</param>
    public static (NetworkNamespace Namespace, T Result) Create<T>(string path, Func<T> inside, string userNamespace = "")
    {
        if (IsNamespace(path))
        {
            throw new IOException($"a network namespace already exists at {path}");
        }

        Directory.CreateDirectory(System.IO.Path.GetDirectoryName(System.IO.Path.GetFullPath(path))!);
        File.Create(path).Dispose();
        if (userNamespace.Length > 0)
        {
            return CreateIn(userNamespace, path, inside);
        }

        return OnOwnThread(() =>
        {
            Native.Unshare();
            var result = inside();
            try
            {
                Native.BindThreadNamespace(path);
                return (new NetworkNamespace(Native.OpenNamespace(path), path), result);
            }
            catch
            {
                (result as IDisposable)?.Dispose();
                throw;
            }
        });
    }

    private static (NetworkNamespace Namespace, T Result) CreateIn<T>(string userNamespace, string path, Func<T> inside)
    {
        using var holder = NamespaceHolder.Start("nsenter", "--user=" + userNamespace, "--", "unshare", "--net");
        var created = new NetworkNamespace(Native.OpenNamespace(holder.PathOf("net")), path);
        try
        {
            var result = created.Run(inside);
            try
            {
                MountNamespace.BindFile(holder.PathOf("net"), path);
                return (created, result);
            }
            catch
            {
                (result as IDisposable)?.Dispose();
                throw;
            }
        }
        catch
        {
            created.Dispose();
            throw;
        }
    }

    /// <summary>Returns whether a namespace is bound to the file.</summary>
    public static bool IsNamespace(string path) => File.Exists(path) && Native.IsNamespaceFile(path);

    /// <summary>
    /// Unbinds the namespace and deletes the file. The namespace, its interfaces and addresses disappear once nothing
    /// else uses it. Safe to repeat.
    /// </summary>
    /// <returns>Whether the file existed.</returns>
    public static bool Delete(string path)
    {
        if (!File.Exists(path))
        {
            return false;
        }

        while (Native.IsNamespaceFile(path))
        {
            Native.Unmount(path);
        }

        try
        {
            File.Delete(path);
        }
        catch (IOException hidden) when (hidden.HResult == LinuxError.Busy)
        {
            // A mount over a parent directory hides a namespace that is still bound here. Keep the file; it can be
            // reused.
        }

        return true;
    }

    /// <summary>
    /// Runs an action in the namespace on a dedicated thread and waits for it. Sockets and /proc/sys/net files that it
    /// opens belong to the namespace and can be used elsewhere afterwards. Code after an <c>await</c> does not run in
    /// the namespace. A thread that is already in the process's own namespace runs the action itself.
    /// </summary>
    public T Run<T>(Func<T> action)
    {
        var isInside = Name is not null && Name == ThreadName;
        return isInside
            ? action()
            : OnOwnThread(() =>
            {
                Native.Enter(Handle);
                return action();
            });
    }

    /// <inheritdoc cref="Run{T}"/>
    public void Run(Action action) =>
        Run(() =>
        {
            action();
            return true;
        });

    /// <summary>
    /// Runs an action in each of several namespaces on a single thread, which is cheaper than one thread per namespace.
    /// If a namespace is missing or an action fails, the error is reported and the others continue.
    /// </summary>
    /// <param name="paths">The files to which the namespaces are bound.</param>
    public static void RunInEach(IEnumerable<string> paths, Action<string> action, Action<string, IOException> failed) =>
        OnOwnThread(() =>
        {
            foreach (var path in paths)
            {
                try
                {
                    using var ns = Open(path);
                    Native.Enter(ns.Handle);
                    action(path);
                }
                catch (IOException error)
                {
                    failed(path, error);
                }
            }

            return true;
        });

    /// <summary>
    /// Starts a process in the namespace: a child inherits the namespace of the thread that forks it.
    /// </summary>
    public Process Start(ProcessStartInfo info) =>
        Run(() => Process.Start(info) ?? throw new IOException($"{info.FileName} was not started"));

    public void Dispose() => Handle.Dispose();

    /// <summary>
    /// Starts the runtime's internal threads before any thread enters another namespace. The runtime creates them on
    /// first use; they inherit the namespace of the thread that triggered this, and pass it on to the pool threads they
    /// start. One created later would keep a container's namespace alive forever and open the daemon's own sockets in
    /// it.
    /// </summary>
    private static readonly Lazy<bool> RuntimeThreads = new(() =>
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        socket.Bind(new IPEndPoint(IPAddress.Any, 0));
        var pending = socket.ReceiveAsync(new byte[1]); // starts the socket event thread and, through it, a pool thread
        socket.Dispose();
        try
        {
            pending.Wait();
        }
        catch (AggregateException error) when (error.InnerException is SocketException)
        {
            // Expected: the wait ends because the socket was closed.
        }

        using var timer = new Timer(_ => { }, null, Timeout.Infinite, Timeout.Infinite);

        // Starts the signal thread, which also handles SIGCHLD.
        using var signal = PosixSignalRegistration.Create(PosixSignal.SIGCONT, _ => { });
        return true;
    });

    private static T OnOwnThread<T>(Func<T> action)
    {
        _ = RuntimeThreads.Value;
        T result = default!;
        ExceptionDispatchInfo? failure = null;
        const int stackBytes = 256 * 1024;
        var thread = new Thread(
            () =>
            {
                try
                {
                    result = action();
                }
                catch (Exception error)
                {
                    failure = ExceptionDispatchInfo.Capture(error);
                }
            },
            stackBytes
        )
        {
            IsBackground = true,
            Name = "netns",
        };
        thread.Start();
        thread.Join();
        failure?.Throw();
        return result;
    }
}
