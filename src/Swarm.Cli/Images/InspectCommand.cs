using Swarm.Api.Client;
using Swarm.Api.Images;
using Swarm.Cli.Output;

namespace Swarm.Cli.Images;

internal static class InspectCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", 'f', "Format of the output: json or TEMPLATE");
        var platform = flags.Text("platform", null, "Platform of the image, such as linux/arm64");
        return new Command("IMAGE [IMAGE...]", "Show everything about one or more images", flags, ArgumentCount.AtLeast(1), call =>
            InspectFormat.RunAsync(call, format.Value, image =>
                Inspected.GetAsync<ImageInspect>(
                    call,
                    $"/images/{ApiPath.Segments(image)}/json{new QueryString().Add("platform", PlatformFlag.Parse(platform.Value))}"
                )
            )
        );
    }
}
