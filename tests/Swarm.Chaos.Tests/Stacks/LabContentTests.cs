using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Stacks;
using Swarm.Compose.Conversion;

namespace Swarm.Chaos.Tests.Stacks;

public sealed class LabContentTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-chaos-content-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Settings_for_a_single_machine_are_adapted_with_one_warning_for_each_kind()
    {
        var stack = Convert(
            """
            services:
              web:
                image: web
                ports: ["127.0.0.1:3000:3000", "[::1]:3000:3000", "53:53/udp"]
                tmpfs: ["/run:rw,noexec,nosuid,size=64m", "/tmp"]
                networks: [inner, proxy]
              api: { image: api, ports: ["127.0.0.1:4000:4000"], tmpfs: "/run:rw", networks: [inner] }
            networks:
              inner: { driver: bridge, driver_opts: { com.docker.network.bridge.name: br0 } }
              proxy: { external: true }
            """
        );
        var (web, api) = (stack.Services.Single(s => s.Key == "web").Spec, stack.Services.Single(s => s.Key == "api").Spec);
        Assert.Equal([3000u, 53u], web.EndpointSpec!.Ports!.Select(p => p.PublishedPort!.Value));
        Assert.Equal(64 << 20, web.TaskTemplate!.ContainerSpec!.Mounts!.Single(m => m.Target == "/run").TmpfsOptions!.SizeBytes);
        Assert.Null(Assert.Single(api.TaskTemplate!.ContainerSpec!.Mounts!).TmpfsOptions);
        Assert.All(stack.Networks, network => Assert.Equal("overlay", network.Request!.Driver));
        Assert.Equal(["app_inner", "proxy"], stack.Networks.Select(n => n.Name).Order(StringComparer.Ordinal));
        Assert.Equal(
            [
                "networks.inner: the lab uses an overlay network instead of a bridge, which connects containers of one node only",
                "networks.proxy: the lab creates this external network",
                "services.web.ports, services.api.ports: the lab publishes them on all addresses of its nodes",
                "services.web.tmpfs, services.api.tmpfs: the lab ignores all options but size and mode",
            ],
            stack.Warnings
        );
    }

    [Fact]
    public void Other_settings_stay_as_they_are()
    {
        var stack = Convert(
            """
            services: { web: { image: web, ports: ["80:80"], tmpfs: ["/run:size=1m,mode=700"], networks: [net] } }
            networks: { net: { driver: overlay, attachable: true } }
            """
        );
        Assert.Empty(stack.Warnings);
        Assert.Equal(448u, stack.Services[0].Spec.TaskTemplate!.ContainerSpec!.Mounts![0].TmpfsOptions!.Mode);
    }

    [Fact]
    public void Description_has_what_matters_for_the_judgement()
    {
        var stack = Convert(
            """
            services:
              db:
                image: db
                volumes: ["data:/var/lib/db", "files:/files", "/cache", "./src:/src", "./store:/var/lib/store", "./conf:/data:ro"]
                healthcheck: { test: check, start_period: 20s }
              web:
                image: web
                ports: ["8080:80"]
                deploy: { restart_policy: { delay: 1s } }
                healthcheck: { test: check, interval: 3s }
              once: { image: once, restart: "no" }
            volumes:
              data:
              files: { driver_opts: { type: nfs, device: ":/files" } }
            """
        );
        var services = stack.Services.Select(ServiceDescription.Of).ToDictionary(s => s.Name);
        Assert.Equal(["/var/lib/db", "/var/lib/store"], services["db"].Data);
        Assert.Equal((5.0, 5.0), (services["db"].RestartDelay!.Value.TotalSeconds, services["db"].FirstCheck.TotalSeconds));
        Assert.Equal((1.0, 3.0), (services["web"].RestartDelay!.Value.TotalSeconds, services["web"].FirstCheck.TotalSeconds));
        Assert.Equal([8080], services["web"].PublishedPorts);
        Assert.Contains("app_web", services["web"].Aliases);
        Assert.Null(services["once"].RestartDelay);
        Assert.Equal(TimeSpan.Zero, services["once"].FirstCheck);
    }

    private Stack Convert(string compose)
    {
        var file = Path.Combine(_folder.FullName, "compose.yaml");
        File.WriteAllText(file, compose);
        return StackConversion.Convert(StackReader.Compose(file));
    }
}
