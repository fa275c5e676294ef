using Swarm.Engine.Containers.Wire;

namespace Swarm.Cli.Containers;

internal static class CreateCommand
{
    public static Command Create()
    {
        var flags = new FlagSet { StopsAtFirstArgument = true };
        var creation = new ContainerCreation(flags);
        return new Command(
            "IMAGE [COMMAND] [ARG...]",
            "Create a container without starting it",
            flags,
            ArgumentCount.AtLeast(1),
            async call =>
            {
                ContainerCreateRequest request;
                try
                {
                    request = creation.ToRequest(call, attaches: true);
                }
                catch (Exception e) when (Failures.Describe(e, call.Session) is { } message)
                {
                    throw ContainerCreation.Failure(call, message, ContainerCreation.Refused);
                }

                await call.Session.Out.WriteLineAsync(await creation.RunAsync(call.Session, request, call.Cancellation));
                return 0;
            }
        );
    }
}
