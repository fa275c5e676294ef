using Swarm.Api.Client;
using Swarm.Cli.Output;
using Swarm.Engine.Containers.Wire;

namespace Swarm.Cli.Containers;

internal static class InspectCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", 'f', "Format of the output: json or TEMPLATE");
        var size = flags.Switch("size", 's', "Show the sizes of the containers");
        return new Command(
            "CONTAINER [CONTAINER...]",
            "Show everything about one or more containers",
            flags,
            ArgumentCount.AtLeast(1),
            call =>
                InspectFormat.RunAsync(call, format.Value, container =>
                    Inspected.GetAsync<ContainerInspect>(
                        call,
                        $"/containers/{ApiPath.Segments(container)}/json{new QueryString().Add("size", size.Value)}"
                    )
                )
        );
    }
}
