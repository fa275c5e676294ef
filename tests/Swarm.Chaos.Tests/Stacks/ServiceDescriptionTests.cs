using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Stacks;
using Swarm.Compose.Conversion;

namespace Swarm.Chaos.Tests.Stacks;

public sealed class ServiceDescriptionTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-chaos-content-");

    public void Dispose() => _folder.Delete(recursive: true);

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
        Assert.Equal((false, true), (services["db"].IsCheckedEarly, services["web"].IsCheckedEarly));
        Assert.Equal([8080], services["web"].PublishedPorts);
        Assert.Contains("app_web", services["web"].Aliases);
        Assert.Null(services["once"].RestartDelay);
        Assert.Equal(TimeSpan.Zero, services["once"].FirstCheck);
    }

    private Stack Convert(string compose)
    {
        var file = Path.Combine(_folder.FullName, "compose.yaml");
        File.WriteAllText(file, compose);
        return StackConversion.Convert(StackReader.Merge([file]));
    }
}
