using Swarm.BuildKit.Protocol;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Images;
using Swarm.Linux;

namespace Swarm.Cli.Builds;

/// <summary>One result of a build.</summary>
/// <param name="Type">Kind of result.</param>
/// <param name="Destination">A path, - for the standard output, or empty to keep the image in the engine.</param>
/// <param name="Names">Names of the image, separated by commas.</param>
internal sealed record BuildOutput(OutputType Type, string Destination, string Names, bool Pushes)
{
    private const string StandardOutput = "-";

    /// <summary>The fields that only the engine reads.</summary>
    private Dictionary<string, string> Forwarded { get; init; } = [];

    private bool IsFile => Type is OutputType.Files or OutputType.Archive && Destination != StandardOutput;

    /// <summary>Reads --output, --load and --push.</summary>
    /// <exception cref="CommandException">An output is unknown, or lacks a field.</exception>
    public static List<BuildOutput> Parse(BuildFlags flags, StandardStreams streams)
    {
        var names = string.Join(',', flags.Tags.Value);
        var outputs = flags.Outputs.Value.Select(text => Parse(text, names)).ToList();
        if (flags.Push.Value)
        {
            outputs = outputs.Exists(output => output.Type == OutputType.Image)
                ? outputs.ConvertAll(output => output with { Pushes = output.Pushes || output.Type == OutputType.Image })
                : [.. outputs, new BuildOutput(OutputType.Image, "", names, true)];
        }

        if (!outputs.Exists(output => output.Type == OutputType.Image) && (outputs.Count == 0 || flags.Load.Value))
        {
            outputs.Add(new BuildOutput(OutputType.Image, "", names, false));
        }

        foreach (var name in outputs.SelectMany(output => output.Names.Split(',', StringSplitOptions.RemoveEmptyEntries)))
        {
            CheckName(name);
        }

        if (outputs.Exists(output => output is { Pushes: true, Names: "" }))
        {
            throw new CommandException("tag is needed when pushing to registry");
        }

        if (
            outputs.Find(output => output.IsFile && !Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(output.Destination)))) is
            { } unwritable
        )
        {
            throw new CommandException($"cannot write {unwritable.Destination}: its folder does not exist");
        }

        return streams.IsTerminal && outputs.Exists(output => output.Destination == StandardOutput)
            ? throw new CommandException("refusing to write an archive to the terminal: name a file, or redirect the output")
            : outputs;
    }

    /// <summary>Converts the output to a BuildKit exporter. Returns `null` if nothing is exported.</summary>
    public Exporter? ToExporter() =>
        Type switch
        {
            OutputType.Folder or OutputType.Files => new Exporter { Type = "tar", Attrs = { Forwarded } },
            OutputType.None => null,
            _ => new Exporter { Type = "moby", Attrs = { Forwarded, { "name", Names }, { "push", Pushes ? "true" : "false" } } },
        };

    /// <summary>Writes the archive that the engine sends.</summary>
    public async Task WriteAsync(Stream archive, StandardStreams streams, CancellationToken cancellation)
    {
        if (Type == OutputType.Folder)
        {
            Directory.CreateDirectory(Destination);
            var options = new ExtractOptions
            {
                Owner = FileOwner.OfProcess,
                FollowDirectoryLinks = true,
                KeepRoot = true,
            };
            await Task.Run(() => ArchiveExtractor.Extract(archive, Destination, options), cancellation);
        }
        else if (Destination == StandardOutput)
        {
            await archive.CopyToAsync(streams.Output, cancellation);
            await streams.Output.FlushAsync(cancellation);
        }
        else
        {
            await using var file = File.Create(Destination);
            await archive.CopyToAsync(file, cancellation);
        }
    }

    private static BuildOutput Parse(string text, string names)
    {
        if (text == StandardOutput)
        {
            return new BuildOutput(OutputType.Files, StandardOutput, "", false);
        }

        if (!text.Contains('=', StringComparison.Ordinal) && !text.Contains(',', StringComparison.Ordinal))
        {
            return new BuildOutput(OutputType.Folder, text, "", false);
        }

        var fields = FlagFields.Parse(text);
        var destination = fields.GetValueOrDefault("dest", "");
        names = fields.GetValueOrDefault("name", names);
        var output = fields.GetValueOrDefault("type", "") switch
        {
            "local" => new BuildOutput(OutputType.Folder, Required(destination, "local"), "", false),
            "tar" => new BuildOutput(OutputType.Files, destination.Length > 0 ? destination : StandardOutput, "", false),
            "image" => new BuildOutput(OutputType.Image, "", names, Values.Boolean(fields.GetValueOrDefault("push", "false"))),
            "registry" => new BuildOutput(OutputType.Image, "", names, true),
            "docker" when destination.Length == 0 => new BuildOutput(OutputType.Image, "", names, false),
            "docker" or "oci" => new BuildOutput(OutputType.Archive, destination.Length > 0 ? destination : StandardOutput, names, false),
            "cacheonly" => new BuildOutput(OutputType.None, "", "", false),
            "" => throw new CommandException("type is required for output"),
            var type => throw new CommandException($"unsupported output type \"{type}\": use local, tar, image, registry, docker or oci"),
        };
        return output with { Forwarded = fields.Where(field => field.Key is "source-date-epoch" or "rewrite-timestamp").ToDictionary() };
    }

    private static void CheckName(string name)
    {
        try
        {
            ImageReference.Parse(name);
        }
        catch (EngineException e)
        {
            throw new CommandException($"invalid tag \"{name}\": {e.Message}");
        }
    }

    private static string Required(string destination, string type) =>
        destination.Length > 0 ? destination : throw new CommandException($"dest is required for {type} output");
}

internal enum OutputType
{
    /// <summary>An image in the engine.</summary>
    Image,

    /// <summary>An archive of the image with its layers, as `docker save` writes it.</summary>
    Archive,

    /// <summary>An archive of the image's files.</summary>
    Files,

    /// <summary>The image's files.</summary>
    Folder,

    /// <summary>Only the build cache.</summary>
    None,
}
