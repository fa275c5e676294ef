using System.Diagnostics;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Builder.Mounts;
using Swarm.Engine.Containers.Wire;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Images;
using Swarm.Images.Tests.Images;

namespace Swarm.Builder.Tests;

/// <summary>A builder with real images and overlays. RUN steps run in a chroot instead of a container.</summary>
internal sealed class BuildFixture : IDisposable, IBuildContainers
{
    private readonly HttpClient _http = new(new Echo());
    private readonly List<TarEntry> _entries = [];
    private readonly List<byte[]> _contents = [];

    private BuildFixture(ImageFixture images) => Images = images;

    public ImageFixture Images { get; }

    public StringBuilder Output { get; } = new();

    /// <summary>Commands that were executed rather than taken from the cache.</summary>
    public List<string> Commands { get; } = [];

    /// <summary>The host name of the last container; <c>null</c> for its id.</summary>
    public string? Hostname { get; private set; }

    /// <summary>Containers that have not been removed.</summary>
    public HashSet<string> Containers { get; } = [];

    public static async Task<BuildFixture> OpenAsync()
    {
        var fixture = new BuildFixture(await ImageFixture.OpenAsync());
        await fixture.Images.LoadBusyboxAsync();
        return fixture;
    }

    public ImageBuilder Builder() => new(Images.Local, this, Images.Folder["build"], _http, NullLogger<ImageBuilder>.Instance);

    public BuildFixture File(string name, string content, int mode = 0b110_100_100, long time = 0) =>
        File(name, Encoding.UTF8.GetBytes(content), mode, time);

    public BuildFixture File(string name, byte[] content, int mode = 0b110_100_100, long time = 0)
    {
        Put(
            new TarEntry
            {
                Type = TarEntryType.File,
                Name = Encoding.UTF8.GetBytes(name),
                Mode = mode,
                Modified = new TarTime(time),
            },
            content
        );
        return this;
    }

    public BuildFixture Link(string name, string target)
    {
        Put(
            new TarEntry
            {
                Type = TarEntryType.SymbolicLink,
                Name = Encoding.UTF8.GetBytes(name),
                LinkName = Encoding.UTF8.GetBytes(target),
                Mode = 0b111_111_111,
            },
            []
        );
        return this;
    }

    public void Reset()
    {
        _entries.Clear();
        _contents.Clear();
        Output.Clear();
        Commands.Clear();
    }

    public async Task<Image> BuildAsync(string dockerfile, BuildOptions? options = null)
    {
        using var context = new MemoryStream();
        var writer = new TarWriter(context);
        writer.Write(
            new TarEntry
            {
                Type = TarEntryType.File,
                Name = "Dockerfile"u8.ToArray(),
                Mode = 0b110_100_100,
            },
            Encoding.UTF8.GetBytes(dockerfile)
        );
        foreach (var (entry, content) in _entries.Zip(_contents))
        {
            writer.Write(entry, content);
        }

        writer.Finish();
        context.Position = 0;
        var id = await Builder()
            .BuildAsync(
                options ?? new BuildOptions(),
                context,
                line =>
                {
                    Output.Append(line.Text);
                    return ValueTask.CompletedTask;
                },
                default
            );
        return Images.Images.Find(id)!;
    }

    public Task<EngineException> GetErrorAsync(string dockerfile, BuildOptions? options = null) =>
        Assert.ThrowsAsync<EngineException>(() => BuildAsync(dockerfile, options));

    /// <summary>Runs a shell script in an image and returns its output.</summary>
    public string Run(Image image, string script)
    {
        Images.Local.Rootfs.Create("c", image.DiffIds);
        try
        {
            var (status, text) = Chroot(Images.Local.Rootfs.Mount("c"), new ContainerCreateRequest { Cmd = ["/bin/sh", "-c", script] });
            Assert.True(status == 0, text);
            return text.TrimEnd();
        }
        finally
        {
            Images.Local.Rootfs.Remove("c");
        }
    }

    public Task<IBuildContainer> CreateAsync(ContainerCreateRequest request, IReadOnlyList<StepFile> files, CancellationToken cancellation)
    {
        var id = Guid.NewGuid().ToString("N");
        Images.Local.Rootfs.Create(id, Images.Images.Find(request.Image!)!.DiffIds);
        lock (Containers)
        {
            Containers.Add(id);
            Hostname = request.Hostname;
        }

        return Task.FromResult<IBuildContainer>(new Step(this, id, request, files));
    }

    public void Dispose()
    {
        foreach (var id in Containers)
        {
            Images.Local.Rootfs.Remove(id);
        }

        _http.Dispose();
        Images.Dispose();
    }

    /// <summary>
    /// Simulates remote web servers, on which the content of each file is its path. Requests to loopback addresses are
    /// real.
    /// </summary>
    private sealed class Echo() : DelegatingHandler(new SocketsHttpHandler())
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            request.RequestUri!.IsLoopback
                ? base.SendAsync(request, cancellationToken)
                : Task.FromResult(new HttpResponseMessage { Content = new StringContent(request.RequestUri.AbsolutePath) });
    }

    /// <summary>Runs a command in its own mount namespace with the given mounts.</summary>
    private static (int Status, string Text) Chroot(string root, ContainerCreateRequest request, string mounts = "")
    {
        var start = new ProcessStartInfo("/usr/bin/unshare") { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment.Clear();
        foreach (var entry in request.Env ?? ["PATH=/bin"])
        {
            start.Environment[entry.Split('=', 2)[0]] = entry.Split('=', 2)[1];
        }

        foreach (
            var word in new[]
            {
                "--mount",
                "--propagation",
                "private",
                "/bin/sh",
                "-ec",
                mounts + "exec /usr/sbin/chroot \"$@\"",
                "sh",
                root,
            }
        )
        {
            start.ArgumentList.Add(word);
        }

        foreach (var word in request.Cmd!)
        {
            start.ArgumentList.Add(word);
        }

        using var process = Process.Start(start)!;
        var error = process.StandardError.ReadToEndAsync();
        var text = process.StandardOutput.ReadToEnd() + error.Result;
        process.WaitForExit();
        return (process.ExitCode, text);
    }

    private void Put(TarEntry entry, byte[] content)
    {
        _entries.Add(entry);
        _contents.Add(content);
    }

    private sealed class Step(BuildFixture fixture, string id, ContainerCreateRequest request, IReadOnlyList<StepFile> files)
        : IBuildContainer
    {
        public string Id => id;

        public string Changes
        {
            get
            {
                fixture.Images.Local.Rootfs.Unmount(id);
                return fixture.Images.Local.Rootfs.UpperPath(id);
            }
        }

        public async Task<int> RunAsync(Func<bool, ReadOnlyMemory<byte>, ValueTask> output, CancellationToken cancellation)
        {
            lock (fixture.Commands)
            {
                fixture.Commands.Add(string.Join(' ', request.Cmd!));
            }

            var root = fixture.Images.Local.Rootfs.Mount(id);
            var (status, text) = Chroot(root, request, Mounts(root));
            await output(false, Encoding.UTF8.GetBytes(text));
            return status;
        }

        public void Dispose() { }

        /// <summary>Returns shell commands that create the mount points, like a container runtime, and mount the sources.</summary>
        private string Mounts(string root)
        {
            var commands = new StringBuilder("PATH=/usr/bin:/bin\n");
            foreach (var volume in request.Volumes?.Keys ?? Enumerable.Empty<string>())
            {
                commands.Append($"mkdir -p {root}{volume}; mount -t tmpfs tmpfs {root}{volume}\n");
            }

            foreach (var mount in request.HostConfig?.Mounts ?? [])
            {
                var target = root + mount.Target;
                commands.Append(
                    mount.Type == "tmpfs" ? $"mkdir -p {target}; mount -t tmpfs tmpfs {target}\n"
                    : System.IO.File.Exists(mount.Source) || !Directory.Exists(mount.Source)
                        ? $"mkdir -p $(dirname {target}); touch {target}; mount --bind {mount.Source} {target}\n"
                    : $"mkdir -p {target}; mount --bind {(mount.ReadOnly ? "-o ro " : "")}{mount.Source} {target}\n"
                );
            }

            foreach (var file in files)
            {
                var content = fixture.Images.Folder[Guid.NewGuid().ToString("N")];
                System.IO.File.WriteAllBytes(content, file.Content);
                System.IO.File.SetUnixFileMode(content, (UnixFileMode)file.Mode);
                commands.Append(
                    $"mkdir -p $(dirname {root}{file.Path}); touch {root}{file.Path}; mount --bind {content} {root}{file.Path}\n"
                );
            }

            return commands.ToString();
        }

        public Task RemoveAsync()
        {
            fixture.Images.Local.Rootfs.Remove(id);
            lock (fixture.Containers)
            {
                fixture.Containers.Remove(id);
            }

            return Task.CompletedTask;
        }
    }
}
