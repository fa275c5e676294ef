using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Swarm.Api.Authorization;

/// <summary>An authorization plugin, reached through Docker's plugin protocol (v1).</summary>
public sealed class AuthorizationPlugin : IDisposable
{
    private const string MediaType = "application/vnd.docker.plugins.v1.2+json";

    private const int MaxResponse = 1 << 20;

    /// <summary>Limit for each call. Every request waits for the plugin.</summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(30);

    private readonly HttpClient _http;

    private AuthorizationPlugin(string name, HttpClient http)
    {
        (Name, _http) = (name, http);
        (http.Timeout, http.MaxResponseContentBufferSize) = (ResponseTimeout, MaxResponse);
    }

    public string Name { get; }

    /// <summary>Finds the plugin and checks that it implements authorization.</summary>
    /// <exception cref="IOException">The plugin cannot be reached or is not an authorization plugin. The message is one
    /// line for the user.</exception>
    public static async Task<AuthorizationPlugin> OpenAsync(string name, CancellationToken cancellation)
    {
        var plugin = new AuthorizationPlugin(name, Connect(name));
        try
        {
            using var response = await plugin._http.PostAsync("Plugin.Activate", null, cancellation);
            response.EnsureSuccessStatusCode();
            var manifest = JsonSerializer.Deserialize(response.Content.ReadAsStream(cancellation), PluginJson.Default.PluginManifest);
            return manifest?.Implements?.Contains("authz") == true
                ? plugin
                : throw new IOException(
                    $"authorization plugin {name} does not implement authz (it implements "
                        + $"[{string.Join(", ", manifest?.Implements ?? [])}])"
                );
        }
        catch (Exception e)
            when (e is HttpRequestException or JsonException or TaskCanceledException && !cancellation.IsCancellationRequested)
        {
            plugin.Dispose();
            throw new IOException($"authorization plugin {name} did not respond: {e.Message}", e);
        }
        catch
        {
            plugin.Dispose();
            throw;
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Extracts the message from an error response, which is either {"Err": TEXT} or plain text.</summary>
    private static string ErrorMessage(string body)
    {
        try
        {
            return JsonSerializer.Deserialize(body, PluginJson.Default.AuthorizationVerdict)?.Err ?? body.Trim();
        }
        catch (JsonException)
        {
            return body.Trim();
        }
    }

    private static HttpClient Connect(string name)
    {
        var address = PluginAddress.Find(name);
        try
        {
            return address.Connect();
        }
        catch (IOException e)
        {
            throw new IOException($"authorization plugin {name}: {e.Message}", e);
        }
    }

    /// <exception cref="IOException">The plugin did not respond, or its response is malformed.</exception>
    internal async Task<AuthorizationVerdict> AuthorizeAsync(bool isResponse, AuthorizationRequest request, CancellationToken cancellation)
    {
        try
        {
            using var content = JsonContent.Create(
                request,
                (JsonTypeInfo<AuthorizationRequest>)PluginJson.Default.AuthorizationRequest,
                new(MediaType)
            );
            var method = isResponse ? "AuthZPlugin.AuthZRes" : "AuthZPlugin.AuthZReq";
            using var response = await _http.PostAsync(method, content, cancellation);
            if (!response.IsSuccessStatusCode)
            {
                throw new IOException(
                    $"plugin {Name} failed with error: {method}: {ErrorMessage(await response.Content.ReadAsStringAsync(cancellation))}"
                );
            }

            return JsonSerializer.Deserialize(response.Content.ReadAsStream(cancellation), PluginJson.Default.AuthorizationVerdict)
                ?? new AuthorizationVerdict { Err = "empty response" };
        }
        catch (Exception e)
            when (e is HttpRequestException or JsonException or TaskCanceledException && !cancellation.IsCancellationRequested)
        {
            throw new IOException($"plugin {Name} failed with error: {e.Message}", e);
        }
    }
}
