using System.CommandLine;
using Swarm.Lab;
using Swarm.Lab.Images;

namespace Swarm.Commands.Labs;

/// <summary>`swarm lab load`: images for all nodes of a lab.</summary>
internal static class LabImageCommands
{
    public static Command Load(LabContext context)
    {
        var images = new Argument<string[]>("IMAGE|ARCHIVE")
        {
            Description = "Image of this machine's engine or else of a registry, or a file written by `docker save`",
            Arity = ArgumentArity.OneOrMore,
        };
        return context.Local(new Command("load", "Load images onto all running nodes of a lab") { images }, async (parsed, cancellation) =>
        {
            var lab = context.Open(parsed);
            foreach (var image in parsed.GetRequiredValue(images))
            {
                await LoadAsync(context, parsed, lab, image, cancellation);
                await context.Cli.Out.WriteLineAsync(image);
            }

            return 0;
        });
    }

    /// <summary>Loads an image onto all running nodes, and records it in the lab.</summary>
    /// <param name="image">Name of an image, or path of an archive.</param>
    public static async Task LoadAsync(
        LabContext context,
        ParseResult parsed,
        Swarm.Lab.Lab lab,
        string image,
        CancellationToken cancellation
    )
    {
        var images = new LabImages(lab, context.Progress);
        if (File.Exists(image))
        {
            image = Path.GetFullPath(image);
            await images.LoadAsync(image, cancellation);
        }
        else
        {
            RefuseMissingArchive(image);
            await images.FetchAsync(image, Engines(context, parsed), cancellation);
        }

        await lab.RecordContentAsync([image], [], cancellation);
    }

    /// <summary>Checks that a lab can get images, before it is created for them.</summary>
    /// <exception cref="Swarm.Lab.LabException">An archive does not exist, or the lab is offline and no engine has an image.</exception>
    public static async Task CheckAsync(
        LabContext context,
        ParseResult parsed,
        IEnumerable<string> images,
        bool isOffline,
        CancellationToken cancellation
    )
    {
        foreach (var image in images.Where(image => !File.Exists(image)))
        {
            RefuseMissingArchive(image);
            if (isOffline)
            {
                using var engine = await Engines(context, parsed).FindAsync(image, context.Progress, cancellation)
                    ?? throw LabImages.Missing(image);
            }
        }
    }

    /// <summary>Keeps the misspelled name of a file from being sent to a registry.</summary>
    private static void RefuseMissingArchive(string name)
    {
        if (name is ['.' or '/', ..] || Path.GetExtension(name) is ".tar" or ".tgz" or ".gz")
        {
            throw new LabException($"image archive {name} does not exist");
        }
    }

    public static MachineEngines Engines(LabContext context, ParseResult parsed) => new(context.Host, () => context.Cli.Connect(parsed));
}
