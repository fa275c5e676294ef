using System.Text.Json;
using Swarm.Compose.Deployment;
using Swarm.Daemon.Options;
using Swarm.Engine.Configuration;
using Swarm.Images.Images;
using Swarm.Linux;
using Swarm.Registry;

namespace Swarm.Commands.Labs;

/// <summary>Reads how this machine and its user reach registries.</summary>
internal static class MachineRegistries
{
    /// <summary>Time after which a credential helper is killed.</summary>
    private static readonly TimeSpan HelperTimeout = TimeSpan.FromSeconds(20);

    private static readonly string[] Keys = ["insecure-registries", "registry-mirrors", "proxies", "http-proxy", "https-proxy", "no-proxy"];

    /// <summary>The configurations of Docker, of Swarm's package, and of Docker without root.</summary>
    public static IEnumerable<string> Files =>
        [
            "/etc/docker/daemon.json",
            "/etc/swarm/daemon.json",
            Path.Combine(
                Environment.GetFolderPath(Environment.SpecialFolder.ApplicationData, Environment.SpecialFolderOption.DoNotVerify),
                "docker/daemon.json"
            ),
        ];

    /// <summary>Combines the settings of the files that exist. Proxies that no file names are those of the environment.</summary>
    /// <param name="warn">Is told about a file that is skipped. It belongs to another program, so it must not stop a lab.</param>
    public static RegistryOptions Read(IEnumerable<string> files, Action<string> warn)
    {
        var values = new FlagValues();
        foreach (var path in files.Where(File.Exists))
        {
            try
            {
                values = Settings(JsonFile.Parse(TextFile.Read(path), path)).Over(values);
            }
            catch (Exception e) when (e is FlagException or IOException or UnauthorizedAccessException)
            {
                warn($"{path} is ignored: {(e as TextFileException)?.Detail ?? e.Message}");
            }
        }

        return RegistrySettings.Read(values);
    }

    /// <summary>Returns the user's login for a repository, or null. It is read each time, so a new one applies at once.</summary>
    /// <param name="warn">Is told of a credential helper that failed. Public images need none.</param>
    /// <exception cref="Swarm.Compose.ComposeException">The client's configuration is invalid.</exception>
    public static RegistryCredentials? Login(ImageReference repository, Action<string> warn) =>
        RegistryAuth.Parse(DockerCredentials.Load().ToleratingHelpers(warn).For(repository.Name, HelperTimeout));

    /// <summary>Reads only the keys about registries, because the others may be those of a newer Docker.</summary>
    private static FlagValues Settings(JsonElement root)
    {
        if (root.ValueKind != JsonValueKind.Object)
        {
            throw new FlagException("not a JSON object");
        }

        var wanted = root.EnumerateObject().Where(property => Keys.Contains(property.Name));
        return ConfigurationFile.Parse($"{{{string.Join(',', wanted)}}}", new FlagValues()).Values;
    }
}
