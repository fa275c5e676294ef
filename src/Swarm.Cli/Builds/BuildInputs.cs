using System.Buffers;
using System.IO.Pipelines;
using Swarm.Linux;

namespace Swarm.Cli.Builds;

/// <summary>
/// The local inputs of a build: the context, the Dockerfile and named contexts. Each is a folder that the engine may
/// read, or an option that tells the engine where it is.
/// </summary>
internal sealed class BuildInputs : IDisposable
{
    private const string Dockerfile = "Dockerfile",
        ContextFolder = "context",
        DockerfileFolder = "dockerfile",
        UploadAddress = "http://buildkit-session/context";

    /// <summary>Bytes needed to distinguish an archive from a Dockerfile. They include tar's magic number.</summary>
    private const int HeaderSize = 512,
        TarMark = 257;

    private readonly List<DirectoryInfo> _temporary = [];

    /// <summary>Paths of folders by the names in the options.</summary>
    public Dictionary<string, string> Folders { get; } = [];

    /// <summary>Options of the Dockerfile frontend.</summary>
    public Dictionary<string, string> Options { get; } = [];

    /// <summary>The context as an archive, or `null`.</summary>
    public Stream? Archive { get; private set; }

    /// <summary>The folder with the context, or `null` if it is remote or an archive.</summary>
    public string? ContextPath => Folders.GetValueOrDefault(ContextFolder);

    /// <summary>URL of the context, or `null` if it is local.</summary>
    public string? RemoteContext => Options.GetValueOrDefault("context");

    /// <summary>Path of the Dockerfile in its folder or archive.</summary>
    public string DockerfileName => Options["filename"];

    /// <summary>The Dockerfile's path, or `null` if it is remote or in an archive.</summary>
    public string? DockerfilePath => Folders.TryGetValue(DockerfileFolder, out var folder) ? Path.Combine(folder, DockerfileName) : null;

    /// <param name="source">A folder, a URL, or - for the standard input, which is an archive or a Dockerfile.</param>
    /// <param name="file">The Dockerfile, - for the standard input, or empty for the one in the context.</param>
    /// <param name="contexts">Named contexts as NAME=SOURCE.</param>
    /// <exception cref="CommandException">A source does not exist.</exception>
    public static async Task<BuildInputs> OpenAsync(
        Stream input,
        string source,
        string file,
        IEnumerable<string> contexts,
        CancellationToken cancellation
    )
    {
        var inputs = new BuildInputs();
        try
        {
            await inputs.AddContextAsync(input, source, file, cancellation);
            foreach (var context in contexts)
            {
                inputs.AddNamed(context);
            }

            return inputs;
        }
        catch
        {
            inputs.Dispose();
            throw;
        }
    }

    public void Dispose() => _temporary.ForEach(folder => folder.Delete(recursive: true));

    private async Task AddContextAsync(Stream input, string source, string file, CancellationToken cancellation)
    {
        if (source == "-")
        {
            if (file == "-")
            {
                throw new CommandException("invalid argument: can't use stdin for both build context and dockerfile");
            }

            await ReadContextAsync(input, file, cancellation);
        }
        else if (Directory.Exists(source))
        {
            Folders[ContextFolder] = Path.GetFullPath(source);
            if (file is "" or "-" || IsWebAddress(file))
            {
                Folders[DockerfileFolder] = Folders[ContextFolder];
                Options["filename"] = Dockerfile;
            }
            else
            {
                AddDockerfile(Path.GetFullPath(file));
            }
        }
        else if (IsRemote(source))
        {
            Options["context"] = source;
            Options["filename"] = file is "" or "-" ? Dockerfile : file;
            if (Path.IsPathRooted(file))
            {
                AddDockerfile(file);
                Options["dockerfilekey"] = DockerfileFolder;
            }
        }
        else
        {
            throw new CommandException($"unable to prepare context: path \"{source}\" not found");
        }

        if (file == "-")
        {
            await ReadDockerfileAsync(input, cancellation);
        }
        else if (IsWebAddress(file))
        {
            await DownloadDockerfileAsync(file, cancellation);
        }
    }

    private async Task ReadContextAsync(Stream input, string file, CancellationToken cancellation)
    {
        var reader = PipeReader.Create(input);
        var start = await reader.ReadAtLeastAsync(HeaderSize, cancellation);
        var header = start.Buffer.Slice(0, Math.Min(HeaderSize, start.Buffer.Length)).ToArray();
        reader.AdvanceTo(start.Buffer.Start);
        if (IsArchive(header))
        {
            Archive = reader.AsStream();
            Options["context"] = UploadAddress;
            Options["filename"] = file.Length > 0 ? file : Dockerfile;
            return;
        }

        if (file.Length > 0)
        {
            throw new CommandException("ambiguous Dockerfile source: both stdin and flag correspond to Dockerfiles");
        }

        Folders[ContextFolder] = NewFolder();
        await ReadDockerfileAsync(reader.AsStream(), cancellation);
    }

    private async Task DownloadDockerfileAsync(string address, CancellationToken cancellation)
    {
        try
        {
            using var http = new HttpClient(OutgoingHttp.NewHandler(HttpClient.DefaultProxy, followsRedirects: true));
            await using var content = await http.GetStreamAsync(new Uri(address), cancellation);
            await ReadDockerfileAsync(content, cancellation);
        }
        catch (Exception e) when (e is HttpRequestException or UriFormatException)
        {
            throw new CommandException($"failed to read dockerfile: {address}: {e.Message}");
        }
    }

    private async Task ReadDockerfileAsync(Stream input, CancellationToken cancellation)
    {
        var folder = NewFolder();
        await using (var file = File.Create(Path.Combine(folder, Dockerfile)))
        {
            await input.CopyToAsync(file, cancellation);
        }

        Folders[DockerfileFolder] = folder;
        Options["filename"] = Dockerfile;
        Options["dockerfilekey"] = DockerfileFolder;
    }

    private void AddDockerfile(string path)
    {
        if (!File.Exists(path))
        {
            throw new CommandException($"failed to read dockerfile: open {path}: no such file or directory");
        }

        Folders[DockerfileFolder] = Path.GetDirectoryName(path)!;
        Options["filename"] = Path.GetFileName(path);
    }

    private void AddNamed(string context)
    {
        if (context.Split('=', 2) is not [{ Length: > 0 } name, { Length: > 0 } source])
        {
            throw new CommandException($"invalid context value: {context}, expected key=value");
        }

        if (Directory.Exists(source))
        {
            var folder = name is ContextFolder or DockerfileFolder ? "_" + name : name;
            Folders[folder] = Path.GetFullPath(source);
            source = "local:" + folder;
        }
        else if (!IsRemote(source) && !source.StartsWith("target:", StringComparison.Ordinal))
        {
            throw new CommandException($"failed to get build context {name}: {source} is neither a folder nor a URL");
        }

        Options["context:" + name] = source;
    }

    private string NewFolder()
    {
        var folder = Directory.CreateTempSubdirectory("docker-build-");
        _temporary.Add(folder);
        return folder.FullName;
    }

    private static bool IsWebAddress(string file) =>
        file.StartsWith("http://", StringComparison.Ordinal) || file.StartsWith("https://", StringComparison.Ordinal);

    private static bool IsRemote(string source) =>
        source.Contains("://", StringComparison.Ordinal)
        || source.StartsWith("git@", StringComparison.Ordinal)
        || source.StartsWith("github.com/", StringComparison.Ordinal);

    private static bool IsArchive(ReadOnlySpan<byte> start)
    {
        ReadOnlySpan<byte> gzip = [0x1F, 0x8B, 0x08],
            xz = [0xFD, (byte)'7', (byte)'z', (byte)'X', (byte)'Z'],
            zstd = [0x28, 0xB5, 0x2F, 0xFD];
        return start.StartsWith(gzip)
            || start.StartsWith("BZh"u8)
            || start.StartsWith(xz)
            || start.StartsWith(zstd)
            || (start.Length > TarMark && start[TarMark..].StartsWith("ustar"u8));
    }
}
