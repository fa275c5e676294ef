using System.Security.Cryptography;
using System.Text;
using Swarm.Api.Wire;
using Swarm.Compose.Conversion;

namespace Swarm.Chaos.Stacks;

/// <summary>Another version of the application.</summary>
/// <param name="Files">Its compose files, as the scenario names them.</param>
internal sealed record StackVersion(IReadOnlyList<string> Files, Stack Content)
{
    private const int TagDigits = 8;

    /// <summary>Gives an image another name if the first version builds something else under the same one.</summary>
    public StackVersion Beside(Stack first)
    {
        var names = Content
            .Builds.Where(build => first.Builds.Any(other => other.Image == build.Image && Digest(other) != Digest(build)))
            .DistinctBy(build => build.Image)
            .ToDictionary(build => build.Image, build => $"{build.Image}-{Digest(build)}");
        var builds = Content.Builds.Select(build => build with { Image = names.GetValueOrDefault(build.Image, build.Image) });
        return this with { Content = Content with { Builds = [.. builds], Services = [.. Content.Services.Select(Renamed)] } };

        StackService Renamed(StackService service)
        {
            var template = service.Spec.TaskTemplate!;
            var image = template.ContainerSpec!.Image!;
            template = template with { ContainerSpec = template.ContainerSpec with { Image = names.GetValueOrDefault(image, image) } };
            return service with { Spec = service.Spec with { TaskTemplate = template } };
        }
    }

    /// <summary>Returns the stack with a delay between the batches of each update, in which both versions serve.</summary>
    public Stack WithOverlap(TimeSpan overlap) =>
        Content with
        {
            Services = [.. Content.Services.Select(service => SeededPlacement.WithPreference(Delayed(service, overlap)))],
        };

    public override string ToString() => string.Join(", ", Files);

    private static StackService Delayed(StackService service, TimeSpan overlap)
    {
        if (ServiceDescription.Of(service) is { IsJob: true } or { Replicas: <= 1 })
        {
            return service;
        }

        var update = service.Spec.UpdateConfig ?? new UpdateConfig { Parallelism = 1 };
        update = update with { Delay = Math.Max(update.Delay ?? 0, (long)overlap.TotalNanoseconds) };
        return service with { Spec = service.Spec with { UpdateConfig = update } };
    }

    private static string Digest(StackBuild build)
    {
        string[] inputs = [.. build.Arguments, .. build.Variables.Select(variable => $"{variable}"), build.Input];
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', inputs))))[..TagDigits];
    }
}
