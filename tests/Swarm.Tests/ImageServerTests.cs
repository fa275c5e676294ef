using System.Net;
using System.Text;
using Swarm.Commands.Labs;
using Swarm.Registry;

namespace Swarm.Tests;

/// <summary>Connects the registry clients of nodes to the servers of labs that share a cache.</summary>
public sealed class ImageServerTests : IAsyncLifetime
{
    private const int BlobBytes = 200_000;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-lab-images-");
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromSeconds(60));
    private readonly ProxiedRegistry _registry = new();
    private readonly List<IAsyncDisposable> _servers = [];
    private readonly List<RegistryClient> _clients = [];

    private string Cache => Path.Combine(_folder.FullName, "cache");

    public async ValueTask InitializeAsync() => await _registry.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_servers.Append(_registry).Select(server => server.DisposeAsync().AsTask()));
        _clients.ForEach(client => client.Dispose());
        _folder.Delete(recursive: true);
        _limit.Dispose();
    }

    [Fact]
    public async Task Nodes_of_two_labs_receive_a_blob_while_one_download_is_still_running()
    {
        var blob = _registry.Add(Bytes(1));
        string[] labs = [await LabAsync(), await LabAsync()];
        var nodes = labs.SelectMany(lab => Enumerable.Range(0, 3).Select(_ => (Lab: lab, Started: new TaskCompletionSource()))).ToList();
        _registry.SecondHalf = Task.WhenAll(nodes.Select(node => node.Started.Task));
        var received = await Task.WhenAll(nodes.Select(node => DownloadAsync(node.Lab, blob, _ => node.Started.TrySetResult())));
        Assert.All(received, content => Assert.Equal(Bytes(1), content));
        Assert.Equal([blob.Digest], _registry.Downloads);
    }

    [Fact]
    public async Task Manifest_is_downloaded_again_only_after_its_tag_has_moved()
    {
        var repository = await OpenAsync(await LabAsync());
        foreach (var version in new[] { 1, 1, 2 })
        {
            var config = new Descriptor { Size = version };
            _registry.Content["latest"] = new Manifest
            {
                SchemaVersion = 2,
                Config = config,
                Layers = [],
            }.ToJson();
            Assert.Equal(_registry.Content["latest"], (await repository.GetManifestAsync("latest", _limit.Token)).Content);
            Assert.Equal(Digest.Of(_registry.Content["latest"]), await repository.ResolveAsync("latest", _limit.Token));
            Assert.Equal(version, _registry.Downloads.Count);
        }

        var unknown = await Assert.ThrowsAsync<RegistryException>(() => repository.GetManifestAsync("other", _limit.Token));
        Assert.Equal((RegistryFault.ManifestUnknown, "manifest unknown: no such tag"), (unknown.Fault, unknown.Message));
    }

    [Fact]
    public async Task Wrong_blob_is_not_kept()
    {
        var (lab, blob) = (await LabAsync(), _registry.Add(Bytes(1)));
        _registry.Content[blob.Digest] = Bytes(2);
        Assert.Equal(RegistryFault.Invalid, (await Assert.ThrowsAsync<RegistryException>(() => DownloadAsync(lab, blob))).Fault);
        _registry.Content[blob.Digest] = Bytes(1);
        Assert.Equal(Bytes(1), await DownloadAsync(lab, blob));
    }

    [Fact]
    public async Task Download_of_a_killed_process_is_continued()
    {
        var blob = _registry.Add(Bytes(1));
        Directory.CreateDirectory(Cache);
        await File.WriteAllBytesAsync(Path.Combine(Cache, Digest.Parse(blob.Digest).Hex + ".partial"), Bytes(1)[..1000]);
        Assert.Equal(Bytes(1), await DownloadAsync(await LabAsync(), blob));
        Assert.Equal([$"{blob.Digest} bytes=1000-"], _registry.Downloads);
    }

    [Fact]
    public async Task Full_cache_drops_what_was_not_used_for_the_longest_time_and_may_be_deleted()
    {
        var lab = await LabAsync(maxBytes: 2 * BlobBytes);
        var (a, b, c) = (_registry.Add(Bytes(1)), _registry.Add(Bytes(2)), _registry.Add(Bytes(3)));
        foreach (var blob in new[] { a, b, a, c, a, b })
        {
            await DownloadAsync(lab, blob);
        }

        Directory.Delete(Cache, recursive: true);
        await DownloadAsync(lab, a);
        Assert.Equal([a.Digest, b.Digest, c.Digest, b.Digest, a.Digest], _registry.Downloads);
    }

    [Fact]
    public async Task Credentials_of_a_request_come_before_the_login_of_the_machine()
    {
        _registry.Login = "Basic " + Convert.ToBase64String("me:right"u8);
        _registry.Content["list"] = Encoding.UTF8.GetBytes("""{"tags": ["1", "2"]}""");
        RegistryCredentials right = new() { User = "me", Password = "right" },
            wrong = new() { User = "me", Password = "wrong" };
        var lab = await LabAsync(login: right);
        Assert.Equal(["1", "2"], await (await OpenAsync(lab)).ListTagsAsync(_limit.Token));
        var refused = await Assert.ThrowsAsync<RegistryException>(async () =>
            await (await OpenAsync(lab, wrong)).ListTagsAsync(_limit.Token)
        );
        Assert.Equal(RegistryFault.Unauthorized, refused.Fault);
        Assert.Equal("", await Node(lab).LogInAsync(ProxiedRegistry.Host, right, _limit.Token));
        await Assert.ThrowsAsync<RegistryException>(() => Node(lab).LogInAsync(ProxiedRegistry.Host, wrong, _limit.Token));
    }

    [Fact]
    public async Task Registry_on_the_node_is_asked_directly_and_a_dead_server_is_named()
    {
        var (dead, blob) = (Path.Combine(_folder.FullName, "dead.sock"), _registry.Add(Bytes(1)));
        var own = Node(dead).Repository(new Uri(_registry.Url).Authority, "app", null);
        await own.PingAsync(_limit.Token);
        Assert.Equal(Bytes(1), await own.GetSmallBlobAsync(blob, BlobBytes, _limit.Token));
        var failure = await Assert.ThrowsAsync<RegistryException>(() => DownloadAsync(dead, blob));
        Assert.EndsWith("run 'swarm lab start demo'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Failed_connection_of_an_offline_lab_says_so()
    {
        using var closed = new System.Net.Sockets.Socket(System.Net.Sockets.SocketType.Stream, System.Net.Sockets.ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var repository = Node(null).Repository($"127.0.0.1:{((IPEndPoint)closed.LocalEndPoint!).Port}", "app", null);
        var failure = await Assert.ThrowsAsync<RegistryException>(() => repository.PingAsync(_limit.Token));
        Assert.Contains("connection refused. Lab demo is offline: use 'swarm lab load'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Settings_of_all_daemons_are_combined_and_unknown_keys_do_not_matter()
    {
        string[] files =
        [
            Write("""{"insecure-registries": ["a:5000"], "of-a-newer-docker": 1, "proxies": {"https-proxy": "http://proxy.test"}}"""),
            Write("{"),
            Write("""{"insecure-registries": ["b"], "registry-mirrors": ["https://mirror.test"]}"""),
        ];
        var warnings = new List<string>();
        var options = MachineRegistries.Read(files, warnings.Add);
        Assert.Equal(["a:5000", "b"], options.InsecureRegistries.Order());
        Assert.Equal(("mirror.test", "http://proxy.test"), (Assert.Single(options.Mirrors).Host, options.Proxies.Https));
        Assert.StartsWith($"{files[1]} is ignored", Assert.Single(warnings), StringComparison.Ordinal);

        string Write(string text)
        {
            var path = NewPath();
            File.WriteAllText(path, text);
            return path;
        }
    }

    private static byte[] Bytes(int seed)
    {
        var bytes = new byte[BlobBytes];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }

    /// <summary>Starts the server of a lab, and returns its socket.</summary>
    private async Task<string> LabAsync(long maxBytes = long.MaxValue, RegistryCredentials? login = null)
    {
        var client = Client(
            new RegistryOptions
            {
                InsecureRegistries = new HashSet<string> { ProxiedRegistry.Host },
                Proxies = new ProxySettings(_registry.Url, _registry.Url, ""),
            }
        );
        var socket = NewPath();
        var server = new ImageServer(client, new BlobCache(Cache, maxBytes, TimeProvider.System), _ => login, Console.WriteLine);
        _servers.Add(await server.StartAsync(socket, _limit.Token));
        return socket;
    }

    /// <summary>A request that wrongly bypasses the server ends at the proxy, which refuses HTTPS.</summary>
    private RegistryClient Node(string? socket) =>
        Client(
            new RegistryOptions
            {
                Lab = new LabRoute("demo", IPNetwork.Parse("10.77.4.0/24"), socket),
                Proxies = new ProxySettings(_registry.Url, _registry.Url, ""),
                RetryDelay = TimeSpan.Zero,
            }
        );

    private RegistryClient Client(RegistryOptions options)
    {
        var client = new RegistryClient(options, TimeProvider.System);
        lock (_clients)
        {
            _clients.Add(client);
        }

        return client;
    }

    private async Task<RegistryRepository> OpenAsync(string socket, RegistryCredentials? credentials = null)
    {
        var repository = Node(socket).Repository(ProxiedRegistry.Host, "team/app", credentials);
        await repository.PingAsync(_limit.Token);
        return repository;
    }

    private async Task<byte[]> DownloadAsync(string socket, Descriptor blob, Action<long>? progress = null)
    {
        var path = NewPath();
        await (await OpenAsync(socket)).DownloadBlobAsync(blob, path, progress, _limit.Token);
        return await File.ReadAllBytesAsync(path);
    }

    private string NewPath() => Path.Combine(_folder.FullName, Path.GetRandomFileName());
}
