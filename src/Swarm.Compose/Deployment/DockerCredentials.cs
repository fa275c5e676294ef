using System.Buffers.Text;
using System.ComponentModel;
using System.Text;
using System.Text.Json;
using Swarm.Engine.Configuration;
using Swarm.Images;
using Swarm.Images.Images;
using Swarm.Linux;

namespace Swarm.Compose.Deployment;

/// <summary>
/// Reads the registry credentials that <c>docker login</c> has stored. They are in `config.json` in DOCKER_CONFIG or
/// ~/.docker, or in a credential helper (`docker-credential-NAME`) named there.
/// </summary>
public sealed class DockerCredentials
{
    private const string DockerHub = "docker.io";

    /// <summary>The key of Docker Hub in the file.</summary>
    private const string Hub = "https://index.docker.io/v1/";

    /// <summary>The user name that a helper returns with an identity token.</summary>
    private const string TokenUser = "<token>";

    private readonly JsonElement _config;

    private readonly Action<string>? _warn;

    private DockerCredentials(JsonElement config, Action<string>? warn = null) => (_config, _warn) = (config, warn);

    public IReadOnlyList<string> HostsOfVariable { get; private init; } = [];

    private DockerCredentials? First { get; init; }

    /// <summary>
    /// Returns credentials for which a helper that fails, or is not installed, has no login, as for docker's client. Public images
    /// then stay available.
    /// </summary>
    /// <param name="warn">Is told of the failure.</param>
    public DockerCredentials ToleratingHelpers(Action<string> warn) => new(_config, warn);

    /// <exception cref="IOException">The file exists but cannot be read.</exception>
    /// <exception cref="ComposeException">The file is not valid JSON.</exception>
    public static DockerCredentials Load() =>
        Load(
            Environment.GetEnvironmentVariable("DOCKER_CONFIG") is { Length: > 0 } named
                ? named
                : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".docker")
        );

    /// <param name="folder">The folder with the client's config.json.</param>
    /// <inheritdoc cref="Load()"/>
    public static DockerCredentials Load(string folder)
    {
        var file = Path.Combine(folder, "config.json");
        if (!File.Exists(file) || File.ResolveLinkTarget(file, returnFinalTarget: true) is { Exists: false })
        {
            return new DockerCredentials(default);
        }

        try
        {
            return new DockerCredentials(JsonFile.Parse(TextFile.Read(file), file));
        }
        catch (TextFileException e)
        {
            throw new ComposeException(e.Message, e);
        }
    }

    /// <summary>Puts the logins of DOCKER_AUTH_CONFIG, which CI systems set, before those of the file.</summary>
    public DockerCredentials WithVariable(string? json)
    {
        if (json is null)
        {
            return this;
        }

        try
        {
            var first = Parse(Encoding.UTF8.GetBytes(json));
            var hosts = first._config.GetProperty("auths").EnumerateObject().Select(entry => entry.Name);
            return new DockerCredentials(_config, _warn) { First = new(first._config, _warn), HostsOfVariable = [.. hosts] };
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            _warn?.Invoke("ignoring DOCKER_AUTH_CONFIG, which must be JSON with the object auths");
            return this;
        }
    }

    internal static DockerCredentials Parse(byte[] config)
    {
        using var json = JsonDocument.Parse(config);
        return new DockerCredentials(json.RootElement.Clone());
    }

    /// <summary>
    /// Returns the X-Registry-Auth value for the image's registry, or <c>null</c> if there are no credentials.
    /// </summary>
    /// <exception cref="ComposeException">The image's name is invalid, or a credential helper failed.</exception>
    public string? For(string image) => First?.For(image) ?? OwnFor(image);

    private string? OwnFor(string image) => For(image, Timeout.InfiniteTimeSpan);

    /// <param name="helperTimeout">Time after which a credential helper is killed.</param>
    /// <inheritdoc cref="For(string)"/>
    public string? For(string image, TimeSpan helperTimeout)
    {
        string server;
        try
        {
            var host = ImageReference.Parse(image).Host;
            server = host == DockerHub ? Hub : host;
        }
        catch (EngineException e)
        {
            throw new ComposeException(e.Message, e);
        }

        var found = Helper(server) is { } helper ? AskHelper(helper, server, helperTimeout) : FindStored(server);
        return found is null ? null : Encode(found, server);
    }

    /// <summary>Returns the keys under which the file may have a registry's login. Older clients stored complete URLs.</summary>
    public static IReadOnlyList<string> KeysOf(string server) =>
        [server, $"https://{server}", $"http://{server}", $"https://{server}/v1/", $"https://{server}/v2/"];

    private Credentials? AskHelper(string helper, string server, TimeSpan timeout)
    {
        try
        {
            return RunHelper(helper, server, timeout);
        }
        catch (ComposeException e) when (_warn is not null)
        {
            _warn($"{e.Message}: continuing without a login");
            return null;
        }
    }

    private string? Helper(string server) =>
        (Text(Property(_config, "credHelpers"), server) ?? Text(_config, "credsStore")) is { Length: > 0 } helper ? helper : null;

    private Credentials? FindStored(string server)
    {
        foreach (var key in KeysOf(server))
        {
            var entry = Property(Property(_config, "auths"), key);
            if (entry.ValueKind != JsonValueKind.Object)
            {
                continue;
            }

            if (Text(entry, "identitytoken") is { Length: > 0 } token)
            {
                return new Credentials("", "", token);
            }

            if (Text(entry, "auth") is { Length: > 0 } auth && Decode(auth) is [var user, var password])
            {
                return new Credentials(user, password, "");
            }

            if (Text(entry, "username") is { Length: > 0 } name)
            {
                return new Credentials(name, Text(entry, "password") ?? "", "");
            }
        }

        return null;
    }

    private static Credentials? RunHelper(string helper, string server, TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout);
        try
        {
            var call = new ProgramCall($"docker-credential-{helper}", "get") { Input = server, Errors = ErrorOutput.Discarded };
            var result = call.Run(limit.Token);

            // A helper without credentials for the server prints a message and fails.
            if (result.ExitCode != 0)
            {
                return null;
            }

            using var json = JsonDocument.Parse(result.Output);
            var (user, secret) = (Text(json.RootElement, "Username") ?? "", Text(json.RootElement, "Secret") ?? "");
            return user == TokenUser ? new Credentials("", "", secret) : new Credentials(user, secret, "");
        }
        catch (OperationCanceledException)
        {
            throw new ComposeException($"docker-credential-{helper} did not answer within {timeout.TotalSeconds} seconds");
        }
        catch (Exception e) when (e is Win32Exception or IOException or JsonException)
        {
            throw new ComposeException($"docker-credential-{helper} failed to return the credentials for {server}", e);
        }
    }

    private static string[]? Decode(string auth)
    {
        var bytes = new byte[auth.Length];
        return Convert.TryFromBase64String(auth, bytes, out var length)
            ? Encoding.UTF8.GetString(bytes, 0, length).TrimEnd('\0').Split(':', 2)
            : null;
    }

    private static string Encode(Credentials credentials, string server)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            if (credentials.IdentityToken.Length > 0)
            {
                json.WriteString("identitytoken", credentials.IdentityToken);
            }
            else
            {
                json.WriteString("username", credentials.User);
                json.WriteString("password", credentials.Password);
            }

            json.WriteString("serveraddress", server);
            json.WriteEndObject();
        }

        return Base64Url.EncodeToString(buffer.ToArray());
    }

    private static JsonElement Property(JsonElement element, string name) =>
        element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out var value) ? value : default;

    private static string? Text(JsonElement element, string name) =>
        Property(element, name) is { ValueKind: JsonValueKind.String } value ? value.GetString() : null;

    private sealed record Credentials(string User, string Password, string IdentityToken)
    {
        public override string ToString() => nameof(Credentials);
    }
}
