using System.Diagnostics;
using System.Net.Http.Headers;
using System.Text;
using Swarm.Registry;

namespace Swarm.Testing;

/// <summary>
/// Debian's docker-registry on 127.0.0.1 with its own folder. Disposing it stops the process and deletes the folder.
/// </summary>
public sealed class LocalRegistry : IAsyncDisposable
{
    public const string User = "anna";
    public const string Password = "secret-word";

    /// <summary>An entry with the bcrypt hash of <see cref="Password"/>, as created by htpasswd -B.</summary>
    private const string PasswordLine = User + ":$2y$05$abcdefghijklmnopqrstuuUOabO4v2PoT/v47Y.znQK.9MsMDnesq\n";

    private static readonly TimeSpan StartDeadline = TimeSpan.FromSeconds(20);

    private readonly Process _process;
    private readonly string _folder;

    private LocalRegistry(Process process, string folder, int port)
    {
        _process = process;
        _folder = folder;
        Host = $"127.0.0.1:{port}";
    }

    public string Host { get; }

    /// <param name="tls">Lines for http.tls in the configuration, or empty for plain HTTP.</param>
    public static async Task<LocalRegistry> StartAsync(bool password = false, string tls = "")
    {
        Requires.Programs("docker-registry", "skopeo");
        var folder = Directory.CreateTempSubdirectory("swarm-images-registry-").FullName;
        var port = FreePorts.Take();
        var auth = "";
        if (password)
        {
            File.WriteAllText(Path.Combine(folder, "htpasswd"), PasswordLine);
            auth = $"auth:\n  htpasswd:\n    realm: test\n    path: {folder}/htpasswd\n";
        }

        File.WriteAllText(
            Path.Combine(folder, "config.yml"),
            $"version: 0.1\nlog:\n  level: info\nstorage:\n  filesystem:\n    rootdirectory: {folder}/data\nhttp:\n"
                + $"  addr: 127.0.0.1:{port}\n{(tls.Length > 0 ? "  tls:\n" + tls : "")}{auth}"
        );
        var start = new ProcessStartInfo("docker-registry", ["serve", $"{folder}/config.yml"])
        {
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        };
        var registry = new LocalRegistry(Process.Start(start)!, folder, port);
        _ = registry._process.StandardOutput.ReadToEndAsync();
        var log = new StringBuilder();
        using var deadline = new CancellationTokenSource(StartDeadline);
        while (await registry._process.StandardError.ReadLineAsync(deadline.Token) is { } line)
        {
            log.AppendLine(line);
            if (line.Contains("listening on", StringComparison.Ordinal))
            {
                _ = registry._process.StandardError.ReadToEndAsync(CancellationToken.None);
                return registry;
            }
        }

        await registry.DisposeAsync();
        throw new InvalidOperationException($"docker-registry did not start: {log}");
    }

    /// <summary>Copies an image from any source that skopeo supports (oci:FOLDER:TAG, docker-archive:FILE).</summary>
    public void Push(string source, string name, params string[] options) =>
        Skopeo(["copy", "--dest-tls-verify=false", "--dest-creds", $"{User}:{Password}", .. options, source, $"docker://{Host}/{name}"]);

    /// <summary>Creates an index of existing images.</summary>
    /// <param name="images">Tags and architectures of the images.</param>
    public async Task PutIndexAsync(string name, string tag, params (string Tag, string Architecture)[] images)
    {
        using var client = new RegistryClient(new RegistryOptions(), TimeProvider.System);
        var entries = new List<Descriptor>();
        foreach (var (image, architecture) in images)
        {
            var manifest = await client.Repository(Host, name, null).GetManifestAsync(image, default);
            entries.Add(
                new Descriptor
                {
                    MediaType = manifest.MediaType,
                    Digest = manifest.Digest.ToString(),
                    Size = manifest.Content.Length,
                    Platform = new Platform { Os = "linux", Architecture = architecture },
                }
            );
        }

        using var http = new HttpClient();
        using var content = new ByteArrayContent(
            new Manifest
            {
                SchemaVersion = 2,
                MediaType = MediaTypes.DockerList,
                Manifests = entries,
            }.ToJson()
        );
        content.Headers.ContentType = new MediaTypeHeaderValue(MediaTypes.DockerList);
        using var response = await http.PutAsync($"http://{Host}/v2/{name}/manifests/{tag}", content);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    public static void Skopeo(params string[] arguments)
    {
        Requires.Programs("skopeo");
        var start = new ProcessStartInfo("skopeo", ["--insecure-policy", .. arguments])
        {
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        };
        using var process = Process.Start(start)!;
        var error = process.StandardError.ReadToEndAsync();
        process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, $"skopeo {string.Join(' ', arguments)}: {error.Result}");
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
        }

        await _process.WaitForExitAsync();
        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
