using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Swarm.Api.Http;
using Swarm.Builder;
using Swarm.Engine.Containers.Wire;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.Api.Build;

/// <summary>Reads the query parameters of POST /build.</summary>
internal static class BuildQuery
{
    private const int MaxConfigHeader = 1 << 20;

    /// <summary>Returns whether the client asks for BuildKit (version=2).</summary>
    public static bool IsForBuildKit(HttpContext context) => context.QueryString("version") == "2";

    /// <exception cref="EngineException">400: a parameter is malformed or not supported.</exception>
    public static BuildOptions Read(HttpContext context)
    {
        CheckSupported(context);
        var force = context.QueryBool("forcerm");
        var credentials = Credentials(context.Request.Headers["X-Registry-Config"].ToString());
        return new BuildOptions
        {
            Dockerfile = context.QueryString("dockerfile") is { Length: > 0 } path ? path : BuildOptions.DefaultDockerfile,
            Address =
                IsForBuildKit(context) && context.QueryString("remote") is "client-session" or "upload-request"
                    ? ""
                    : context.QueryString("remote"),
            Tags = context.QueryStrings("t"),
            Target = context.QueryString("target"),
            Platform = Platform(context.QueryString("platform")),
            Arguments = Parse(context, "buildargs", "build args", BuildJson.Default.DictionaryStringString) ?? [],
            Labels = (Parse(context, "labels", "labels", BuildJson.Default.DictionaryStringString) ?? []).ToDictionary(
                label => label.Key,
                label => label.Value ?? ""
            ),
            NoCache = context.QueryBool("nocache"),
            Pull = context.QueryBool("pull"),
            Remove = force || context.QueryString("rm").Length == 0 || context.QueryBool("rm"),
            ForceRemove = force,
            CacheFrom =
            [
                .. (Parse(context, "cachefrom", "cache-from", BuildJson.Default.ListString) ?? []).Where(name =>
                    !string.IsNullOrEmpty(name)
                ),
            ],
            Host = Host(context),
            RegistryAuth = (host, _) => Task.FromResult(credentials.GetValueOrDefault(host)),
        };
    }

    private static void CheckSupported(HttpContext context)
    {
        if (context.QueryString("version") is not ("" or "1" or "2") and var version)
        {
            throw EngineException.BadRequest($"invalid version {version}");
        }

        if (context.QueryBool("squash"))
        {
            throw EngineException.BadRequest("squash is only supported with experimental mode");
        }

        if (context.QueryStrings("securityopt").Count > 0)
        {
            throw EngineException.BadRequest("The daemon on this platform does not support setting security options on build");
        }

        if (context.QueryString("isolation") is not ("" or "default") and var isolation)
        {
            throw EngineException.BadRequest($"Unsupported isolation: \"{isolation}\"");
        }
    }

    private static ImagePlatform? Platform(string text) =>
        text.Length == 0 ? null
        : ImagePlatform.Parse(text) is var platform && platform.Os == ImagePlatform.Own.Os ? platform
        : throw EngineException.BadRequest("operating system is not supported");

    private static HostConfig Host(HttpContext context) =>
        new()
        {
            Memory = context.QueryInt("memory") ?? 0,
            MemorySwap = context.QueryInt("memswap") ?? 0,
            CpuShares = context.QueryInt("cpushares") ?? 0,
            CpuPeriod = context.QueryInt("cpuperiod") ?? 0,
            CpuQuota = context.QueryInt("cpuquota") ?? 0,
            CpusetCpus = context.QueryString("cpusetcpus"),
            CpusetMems = context.QueryString("cpusetmems"),
            CgroupParent = context.QueryString("cgroupparent"),
            ShmSize = context.QueryInt("shmsize") ?? 0,
            NetworkMode = context.QueryString("networkmode"),
            ExtraHosts = context.QueryStrings("extrahosts"),
            Ulimits = Parse(context, "ulimits", "ulimit settings", BuildJson.Default.ListUlimit),

            // The build stream already carries the output.
            LogConfig = new LogConfig { Type = "none" },
        };

    private static T? Parse<T>(HttpContext context, string name, string what, System.Text.Json.Serialization.Metadata.JsonTypeInfo<T> type)
        where T : class
    {
        var text = context.QueryString(name);
        if (text.Length == 0)
        {
            return null;
        }

        try
        {
            return JsonSerializer.Deserialize(text, type);
        }
        catch (JsonException e)
        {
            throw new EngineException(
                StatusCodes.Status400BadRequest,
                $"error reading {what}: {JsonErrors.ErrorText(Encoding.UTF8.GetBytes(text), e, type)}",
                e
            );
        }
    }

    /// <summary>
    /// Reads X-Registry-Config and returns an X-Registry-Auth value for each registry host. A malformed header is ignored, as in Docker.
    /// </summary>
    private static Dictionary<string, string> Credentials(string header)
    {
        var credentials = new Dictionary<string, string>(StringComparer.Ordinal);
        if (header.Length is 0 or > MaxConfigHeader)
        {
            return credentials;
        }

        try
        {
            var plain = header.Replace('-', '+').Replace('_', '/').TrimEnd('=');
            using var document = JsonDocument.Parse(Convert.FromBase64String(plain.PadRight((plain.Length + 3) / 4 * 4, '=')));
            foreach (var entry in document.RootElement.EnumerateObject())
            {
                credentials[RegistryHost.Of(entry.Name)] = Convert.ToBase64String(Encoding.UTF8.GetBytes(entry.Value.GetRawText()));
            }
        }
        catch (Exception e) when (e is FormatException or JsonException or InvalidOperationException)
        {
            credentials.Clear();
        }

        return credentials;
    }
}

[JsonSerializable(typeof(Dictionary<string, string?>))]
[JsonSerializable(typeof(List<string>))]
[JsonSerializable(typeof(List<Ulimit>))]
internal sealed partial class BuildJson : JsonSerializerContext;
