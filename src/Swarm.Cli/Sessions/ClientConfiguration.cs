using System.Buffers.Text;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Swarm.Compose;
using Swarm.Compose.Deployment;
using Swarm.Engine.Configuration;
using Swarm.Images.Images;
using Swarm.Linux;

namespace Swarm.Cli.Sessions;

/// <summary>config.json of docker's client. Unknown fields are preserved.</summary>
public sealed class ClientConfiguration
{
    /// <summary>The layout of docker's client.</summary>
    private static readonly JsonWriterOptions Indented = new()
    {
        Indented = true,
        IndentCharacter = '\t',
        IndentSize = 1,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private readonly JsonObject _root;

    private readonly Action<string> _warn;

    private ClientConfiguration(string folder, JsonObject root, Action<string> warn) => (Folder, _root, _warn) = (folder, root, warn);

    public string Folder { get; }
    public string FilePath => Path.Combine(Folder, "config.json");
    public string? CurrentContext => Text("currentContext");
    public string? DetachKeys => Text("detachKeys");

    /// <summary>Folders with plugins, besides the usual ones.</summary>
    public IEnumerable<string> PluginFolders => Texts("cliPluginsExtraDirs");

    public IEnumerable<string> PruneFilters => Texts("pruneFilters");

    /// <summary>Headers for all requests to the engine, as NAME=VALUE.</summary>
    public IEnumerable<string> Headers =>
        Section("HttpHeaders")?.Select(header => $"{header.Key}={Text(header.Value, "an entry of HttpHeaders")}") ?? [];

    /// <summary>Credentials that `docker login` has stored, here or with a helper program.</summary>
    public DockerCredentials Credentials =>
        DockerCredentials.Load(Folder).ToleratingHelpers(_warn).WithVariable(GlobalOptions.Variable("DOCKER_AUTH_CONFIG"));

    /// <param name="warn">Is told of settings that are ignored because they have the wrong type, and of helpers that fail.</param>
    /// <exception cref="TextFileException">The file exists and is not JSON.</exception>
    public static ClientConfiguration Load(string folder, Action<string> warn)
    {
        var file = Path.Combine(folder, "config.json");

        // A link whose target is missing counts as no file.
        var exists = File.Exists(file) && (File.ResolveLinkTarget(file, returnFinalTarget: true)?.Exists ?? true);
        var root = ToNode(JsonFile.Parse(exists ? TextFile.Read(file) : "", file), ignoresCase: true);
        if (root is not (null or JsonObject))
        {
            warn($"{file}: ignoring the content, which must be an object");
        }

        return new ClientConfiguration(folder, root as JsonObject ?? [], warn);
    }

    public bool Has(string name) => _root.ContainsKey(name);

    /// <summary>Returns a string setting, such as psFormat, or `null`.</summary>
    public string? Text(string name) => Text(_root[name], name);

    /// <summary>
    /// Returns the proxy settings that new containers and builds get, for the engine or by default, by their names in
    /// the environment.
    /// </summary>
    public IEnumerable<KeyValuePair<string, string>> ProxyVariables(string engine)
    {
        var proxies = Section("proxies");
        if (Typed<JsonObject>(proxies?[engine] ?? proxies?["default"], "an entry of proxies", "an object") is not { } settings)
        {
            yield break;
        }

        foreach (
            var (name, variable) in new[]
            {
                ("httpProxy", "HTTP_PROXY"),
                ("httpsProxy", "HTTPS_PROXY"),
                ("ftpProxy", "FTP_PROXY"),
                ("noProxy", "NO_PROXY"),
                ("allProxy", "ALL_PROXY"),
            }
        )
        {
            if (Text(settings[name], name) is { } value)
            {
                yield return KeyValuePair.Create(variable, value);
                yield return KeyValuePair.Create(variable.ToLowerInvariant(), value);
            }
        }
    }

    /// <summary>
    /// Returns the credentials of all registries in the format of the header X-Registry-Config, or `null` if there are
    /// none.
    /// </summary>
    /// <exception cref="ComposeException">A registry's name is invalid.</exception>
    public string? AllCredentials()
    {
        var credentials = Credentials;
        var all = new JsonObject();
        foreach (
            var host in new[] { "auths", "credHelpers" }
                .SelectMany(KeysOf)
                .Concat(credentials.HostsOfVariable)
                .Select(RegistryHost.Of)
                .Distinct()
        )
        {
            // Credentials are found by the name of an image.
            if (credentials.For(host + "/image") is { } encoded)
            {
                all[host] = JsonNode.Parse(Base64Url.DecodeFromChars(encoded));
            }
        }

        return all.Count > 0 ? Base64Url.EncodeToString(Encoding.UTF8.GetBytes(all.ToJsonString())) : null;

        IEnumerable<string> KeysOf(string name) => Section(name)?.Select(entry => entry.Key) ?? [];
    }

    public void SetCurrentContext(string? name)
    {
        if (name is null)
        {
            _root.Remove("currentContext");
        }
        else
        {
            _root["currentContext"] = name;
        }

        Save();
    }

    /// <summary>Returns the credential helper of a registry, or `null` if its credentials are in config.json.</summary>
    public string? HelperFor(string server) => Text(Section("credHelpers")?[server], "an entry of credHelpers") ?? Text("credsStore");

    /// <param name="credentials">The new credentials, or `null` to remove them.</param>
    public void SetCredentials(string server, JsonObject? credentials)
    {
        if (_root["auths"] is not JsonObject known)
        {
            known = [];
        }

        if (!known.Remove(server) && credentials is null)
        {
            return;
        }

        if (credentials is not null)
        {
            known[server] = credentials;
        }

        if (known.Parent is null)
        {
            _root["auths"] = known;
        }

        Save();
    }

    /// <summary>Of two equal keys the last one counts, as for docker's client. JsonNode's own parser refuses them.</summary>
    /// <param name="ignoresCase">Whether the keys name settings, which docker's client reads in any case.</param>
    private static JsonNode? ToNode(JsonElement value, bool ignoresCase = false)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                var members = new JsonObject(new JsonNodeOptions { PropertyNameCaseInsensitive = ignoresCase });
                foreach (var member in value.EnumerateObject())
                {
                    members[member.Name] = ToNode(member.Value);
                }

                return members;
            case JsonValueKind.Array:
                return new JsonArray([.. value.EnumerateArray().Select(item => ToNode(item))]);
            default:
                return JsonValue.Create(value);
        }
    }

    private IEnumerable<string> Texts(string name) =>
        Typed<JsonArray>(_root[name], name, "a list")?.Select(entry => Text(entry, $"an entry of {name}")).OfType<string>() ?? [];

    private JsonObject? Section(string name) => Typed<JsonObject>(_root[name], name, "an object");

    private T? Typed<T>(JsonNode? value, string name, string type)
        where T : JsonNode
    {
        if (value is not (null or T))
        {
            _warn($"{FilePath}: ignoring {name}, which must be {type}");
        }

        return value as T;
    }

    private string? Text(JsonNode? value, string name)
    {
        if (value is null || value.GetValueKind() == JsonValueKind.String)
        {
            return value?.GetValue<string>() is { Length: > 0 } text ? text : null;
        }

        _warn($"{FilePath}: ignoring {name}, which must be a string");
        return null;
    }

    /// <summary>Replaces the file atomically, readable only by its owner. A link to it stays.</summary>
    private void Save()
    {
        Directory.CreateDirectory(Folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        using var content = new MemoryStream();
        using (var writer = new Utf8JsonWriter(content, Indented))
        {
            _root.WriteTo(writer);
        }

        DurableFile.Write(OutputFile.Resolve(FilePath), content.ToArray());
    }
}
