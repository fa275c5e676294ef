using Swarm.Api.Client;
using Swarm.Cli.Images;

namespace Swarm.Cli.Containers;

internal static class CommitCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var author = flags.Text("author", 'a', "Author of the image, such as \"Ada Lovelace <ada@example.com>\"");
        var change = flags.List("change", 'c', "Apply a Dockerfile instruction to the image");
        var message = flags.Text("message", 'm', "Commit message");
        var pause = flags.Switch("pause", 'p', "Pause the container during the commit", initial: true);
        return new Command(
            "CONTAINER [REPOSITORY[:TAG]]",
            "Create an image from a container's changes",
            flags,
            ArgumentCount.Between(1, 2),
            async call =>
            {
                var (repository, tag) = ImageName.Split(call.Arguments.ElementAtOrDefault(1) ?? "");
                var options = new CommitOptions(repository, tag)
                {
                    Comment = message.Value,
                    Author = author.Value,
                    Pauses = pause.Value,
                    Changes = change.Value,
                };
                var image = await call.Session.Engine.CommitContainerAsync(call.Arguments[0], options, call.Cancellation);
                await call.Session.Out.WriteLineAsync(image.Id);
                return 0;
            }
        );
    }
}
