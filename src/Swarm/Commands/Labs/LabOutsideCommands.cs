using System.CommandLine;
using Swarm.Lab.Nodes;
using Swarm.Lab.Processes;
using Swarm.Registry;

namespace Swarm.Commands.Labs;

/// <summary>`swarm lab` commands that connect a lab to registries and to the internet.</summary>
internal static class LabOutsideCommands
{
    /// <summary>Size of the images that all labs of a user share.</summary>
    private const long MaxCacheBytes = 10L << 30;

    public static Command Internet(LabContext context)
    {
        var state = new Argument<string>("on|off") { Description = "Whether nodes and containers reach what this machine reaches" };
        state.AcceptOnlyFromAmong("on", "off");
        return context.Local(
            new Command("internet", "Connect the containers of a lab to the internet, or disconnect them") { state },
            async (parsed, cancellation) =>
            {
                var lab = context.Open(parsed);
                await lab.SetInternetAsync(parsed.GetRequiredValue(state) == "on", cancellation);
                context.Progress($"the internet of lab {lab.Name} is {parsed.GetRequiredValue(state)}");
                return 0;
            }
        );
    }

    /// <summary>Runs the process that pulls images for the nodes. Only the lab starts it.</summary>
    public static Command ServeImages(LabContext context)
    {
        var (socket, folder) = (new Argument<string>("SOCKET"), new Argument<string>("CACHE"));
        return context.Local(
            new Command("serve-images", "Pull images for the nodes of a lab") { Hidden = true, Arguments = { socket, folder } },
            async (parsed, cancellation) =>
            {
                // The nodes limit their downloads. One that had to wait here would time out there.
                var options = MachineRegistries.Read(MachineRegistries.Files, context.Progress) with
                {
                    ConcurrentDownloads = ImageServer.MaxConnections,
                };
                using var client = new RegistryClient(options, context.Cli.Time);
                var cache = new BlobCache(parsed.GetRequiredValue(folder), MaxCacheBytes, context.Cli.Time);
                var server = new ImageServer(client, cache, image => MachineRegistries.Login(image, context.Progress), context.Progress);
                await using var listening = await server.StartAsync(parsed.GetRequiredValue(socket), cancellation);
                Readiness.Report();
                await Task.Delay(Timeout.InfiniteTimeSpan, context.Cli.Time, cancellation);
                return 0;
            }
        );
    }

    /// <summary>Returns the lines of `lab status` about the outside.</summary>
    public static IEnumerable<string> Describe(Swarm.Lab.Lab lab)
    {
        var record = lab.Record;
        if (!record.Online)
        {
            yield return "offline: nodes reach neither registries nor the internet";
            yield break;
        }

        var isStopped = record.Nodes.All(node => lab.Condition(node.Name) == NodeCondition.Off);
        yield return "images: pulled through this machine" + Problem(lab.IsServingImages, $"start {lab.Name}");
        yield return record.Internet ? "internet: on" + Problem(lab.HasGateway, "internet on") : "internet: off";

        string Problem(bool isRunning, string remedy) => isRunning || isStopped ? "" : $" (its process has died: run 'swarm lab {remedy}')";
    }
}
