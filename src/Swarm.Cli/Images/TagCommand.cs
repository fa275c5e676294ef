using Swarm.Api.Client;

namespace Swarm.Cli.Images;

internal static class TagCommand
{
    public static Command Create() =>
        new("SOURCE_IMAGE[:TAG] TARGET_IMAGE[:TAG]", "Give an image another name", new FlagSet(), ArgumentCount.Exactly(2), async call =>
        {
            var (repository, tag) = ImageName.Split(call.Arguments[1]);
            try
            {
                await call.Session.Engine.TagImageAsync(call.Arguments[0], repository, tag, call.Cancellation);
            }
            catch (EngineClientException e) when (e.Message.StartsWith("invalid reference format", StringComparison.Ordinal))
            {
                throw new CommandException($"Error parsing reference: \"{call.Arguments[1]}\" is not a valid repository/tag: {e.Message}");
            }

            return 0;
        });
}
