using System.Net.Http.Headers;
using Swarm.Api.Client;
using Swarm.Cli.Output;

namespace Swarm.Cli.Images;

/// <summary>Commands that move images and file systems by tar archives: save, load, import and export.</summary>
internal static class ArchiveCommands
{
    public static Command Save()
    {
        var flags = new FlagSet();
        var output = flags.Text("output", 'o', "Write to a file instead of the standard output");
        var platform = flags.Text("platform", null, "Save only one platform, such as linux/arm64");
        return new Command("IMAGE [IMAGE...]", "Save one or more images to a tar archive", flags, ArgumentCount.AtLeast(1), call =>
        {
            var query = new QueryString().AddEach("names", call.Arguments).Add("platform", PlatformFlag.Parse(platform.Value));
            return DownloadAsync(call, "/images/get" + query, output.Value);
        });
    }

    public static Command Export()
    {
        var flags = new FlagSet();
        var output = flags.Text("output", 'o', "Write to a file instead of the standard output");
        return new Command("CONTAINER", "Export a container's file system as a tar archive", flags, ArgumentCount.Exactly(1), call =>
            DownloadAsync(call, $"/containers/{ApiPath.Segments(call.Arguments[0])}/export", output.Value)
        );
    }

    public static Command Load()
    {
        var flags = new FlagSet();
        var input = flags.Text("input", 'i', "Read from a file instead of the standard input");
        var platform = flags.Text("platform", null, "Load only one platform, such as linux/arm64");
        var quiet = flags.Switch("quiet", 'q', "Do not show the progress");
        return new Command("", "Load images from a tar archive", flags, ArgumentCount.None, async call =>
        {
            var session = call.Session;
            if (input.Value.Length == 0 && session.Streams.InputTerminal is not null)
            {
                throw new CommandException("requested load from stdin, but stdin is empty");
            }

            await using var archive = input.Value.Length > 0 ? File.OpenRead(input.Value) : session.Streams.Input;
            var isQuiet = quiet.Value || !session.Streams.IsTerminal;
            var query = new QueryString().Add("quiet", isQuiet ? "1" : "0").Add("platform", PlatformFlag.Parse(platform.Value));
            var messages = session.Engine.FollowProgressAsync("/images/load" + query, call.Cancellation, Tar(archive));
            await new ProgressDisplay(session.RawOut, session.Streams.IsTerminal ? session.Streams.Columns : null).ShowAsync(messages);
            return 0;
        });
    }

    public static Command Import()
    {
        var flags = new FlagSet();
        var change = flags.List("change", 'c', "Apply a Dockerfile instruction to the image");
        var message = flags.Text("message", 'm', "Commit message of the image");
        var platform = PlatformFlag.WithDefault(flags);
        return new Command(
            "file|URL|- [REPOSITORY[:TAG]]",
            "Create an image from a tar archive of a file system",
            flags,
            ArgumentCount.Between(1, 2),
            async call =>
            {
                var (session, source) = (call.Session, call.Arguments[0]);
                var isRemote =
                    source.StartsWith("http://", StringComparison.Ordinal) || source.StartsWith("https://", StringComparison.Ordinal);
                var (repository, tag) = ImageName.Split(call.Arguments.ElementAtOrDefault(1) ?? "");
                var query = new QueryString()
                    .Add("fromSrc", isRemote ? source : "-")
                    .Add("message", message.IsSet ? message.Value : null)
                    .Add("repo", repository)
                    .Add("tag", tag)
                    .Add("platform", platform.Value.Length > 0 ? platform.Value : null)
                    .AddEach("changes", change.Value);
                await using var archive =
                    isRemote ? null
                    : source == "-" ? session.Streams.Input
                    : File.OpenRead(source);
                var messages = session.Engine.FollowProgressAsync(
                    "/images/create" + query,
                    call.Cancellation,
                    archive is null ? null : Tar(archive)
                );
                await new ProgressDisplay(session.RawOut, session.Streams.IsTerminal ? session.Streams.Columns : null).ShowAsync(messages);
                return 0;
            }
        )
        {
            Description =
                "Create an image from a tar archive of a file system.\n"
                + "'import --from ENGINE' copies services or data from another engine instead: see 'system import --help'.",
        };
    }

    private static StreamContent Tar(Stream archive)
    {
        var content = new StreamContent(archive);
        content.Headers.ContentType = new MediaTypeHeaderValue("application/x-tar");
        return content;
    }

    /// <summary>Writes to a temporary file first, so that an incomplete archive never replaces a complete one.</summary>
    private static async Task<int> DownloadAsync(Invocation call, string path, string file)
    {
        var session = call.Session;
        if (file.Length == 0 && session.Streams.IsTerminal)
        {
            throw new CommandException("cowardly refusing to save to a terminal. Use the -o flag or redirect");
        }

        file = file.Length == 0 ? "" : Linux.OutputFile.Resolve(file);
        using var response = await session.Engine.RequestAsync(HttpMethod.Get, path, call.Cancellation);
        await using var archive = await response.Content.ReadAsStreamAsync(call.Cancellation);
        if (file.Length == 0)
        {
            await archive.CopyToAsync(session.Streams.Output, call.Cancellation);
            return 0;
        }

        var temporary = $"{file}.{Environment.ProcessId}.tmp";
        try
        {
            // Images and file systems may contain secrets.
            var options = new FileStreamOptions
            {
                Mode = FileMode.Create,
                Access = FileAccess.Write,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            };
            await using (var output = new FileStream(temporary, options))
            {
                await archive.CopyToAsync(output, call.Cancellation);
            }

            File.Move(temporary, file, overwrite: true);
        }
        finally
        {
            File.Delete(temporary);
        }

        return 0;
    }
}
