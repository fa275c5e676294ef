using System.CommandLine;
using Swarm.Cli.Output;
using Swarm.Contracts.Values;
using Swarm.Engine;
using Command = System.CommandLine.Command;

namespace Swarm.Cli.OwnCommands.Registry;

/// <summary>`swarm registry`: the cluster's registry.</summary>
public static class RegistryCommands
{
    public static Command Build(CliContext cli) =>
        new("registry", "Manage the cluster's registry")
        {
            Enable(cli),
            Disable(cli),
            List(cli),
            DiskUsage(cli),
            Remove(cli),
            RegistryUserCommands.Build(cli),
            RegistryUserCommands.Grant(cli),
            RegistryUserCommands.Revoke(cli),
        };

    private static Command Enable(CliContext cli)
    {
        var port = new Option<int?>("--port") { Description = "Port on every manager (default: 5000)" };
        var replicas = new Option<int?>("--replicas") { Description = "Number of managers that store each blob (default: 2)" };
        var names = new Option<string[]?>("--name")
        {
            Description = "Additional host name or IP address for the TLS certificate",
            HelpName = "host",
        };
        var mirrors = new Option<string[]?>("--mirror")
        {
            Description = "Another registry, such as docker.io, whose images are fetched on demand and kept",
            HelpName = "[name=]host[:port]",
        };
        var keep = new Option<int?>("--keep-tags")
        {
            Description = "Number of tags to keep in each repository, newest first (default: all)",
        };
        var quota = new Option<string?>("--quota") { Description = "Maximum size of each repository, such as 20g", HelpName = "size" };
        var mirrorSize = new Option<string?>("--mirror-size")
        {
            Description = "Maximum size of all mirrored images, such as 50g",
            HelpName = "size",
        };
        var command = new Command("enable", "Serve a registry on all managers, or change the given settings")
        {
            port,
            replicas,
            names,
            mirrors,
            mirrorSize,
            keep,
            quota,
        };
        return cli.OnEngine(command, async (parsed, client, cancellation) =>
        {
            var current = (await client.RegistryAsync(cancellation)).Spec;
            var spec = current with
            {
                Port = parsed.GetValue(port) ?? current.Port,
                Replicas = parsed.GetValue(replicas) ?? current.Replicas,
                Names = Given(parsed.GetValue(names)) ?? current.Names,
                Mirrors = Given(parsed.GetValue(mirrors)) ?? current.Mirrors,
                KeptTags = parsed.GetValue(keep) ?? current.KeptTags,
                Quota = parsed.GetValue(quota) is { } size ? SizeOf(size) : current.Quota,
                MirrorSize = parsed.GetValue(mirrorSize) is { } cache ? SizeOf(cache) : current.MirrorSize,
            };
            await client.EnableRegistryAsync(spec, cancellation);
            var info = await client.RegistryAsync(cancellation);
            var managers = (await client.NodesAsync(cancellation)).Where(node => node.ManagerStatus is not null);
            foreach (var host in managers.Select(node => node.Status?.Addr).Concat(spec.Names))
            {
                await cli.Out.WriteLineAsync(Model.NetworkText.WithPort(host ?? "", spec.Port));
            }

            if (info.Users.Count == 0)
            {
                await cli.Error.WriteLineAsync("Nobody has access yet. See `swarm registry user add` and `swarm registry grant`.");
            }
        });
    }

    private static string[]? Given(string[]? values) => values is { Length: > 0 } ? values : null;

    private static long SizeOf(string text) =>
        ByteSize.TryParse(text, out var bytes) ? bytes : throw new FormatException($"invalid size '{text}': use 512m or 20g");

    private static Command Disable(CliContext cli) =>
        cli.OnEngine(new Command("disable", "Stop serving the registry, and keep its content and users"), (_, client, cancellation) =>
            client.DisableRegistryAsync(cancellation)
        );

    private static Command List(CliContext cli)
    {
        var format = TextTable.FormatOption();
        return cli.OnEngine(new Command("ls", "List the tags of all repositories") { format }, async (parsed, client, cancellation) =>
        {
            var info = await client.RegistryAsync(cancellation);
            var table = new TextTable("REPOSITORY", "TAG", "DIGEST", "UPDATED");
            foreach (var repository in info.Repositories)
            {
                foreach (var tag in repository.Tags)
                {
                    table.Add(repository.Name, tag.Name, Units.ShortId(tag.Digest), $"{tag.Updated.UtcDateTime:yyyy-MM-dd HH:mm}");
                }
            }

            table.Write(cli.Out, parsed.GetValue(format));
        });
    }

    private static Command DiskUsage(CliContext cli) =>
        cli.OnEngine(new Command("df", "Show the disk usage of each repository and manager"), async (_, client, cancellation) =>
        {
            var info = await client.RegistryAsync(cancellation);
            var quota = info.Spec.Quota > 0 ? HumanUnits.Size(info.Spec.Quota) : "none";
            var repositories = new TextTable("REPOSITORY", "TAGS", "SIZE", "QUOTA");
            foreach (var repository in info.Repositories)
            {
                repositories.Add(repository.Name, $"{repository.Tags.Count}", HumanUnits.Size(repository.Size), quota);
            }

            var managers = new TextTable("MANAGER", "SIZE");
            foreach (var node in info.Nodes)
            {
                managers.Add(node.Hostname.Length > 0 ? node.Hostname : node.Id, HumanUnits.Size(node.Size));
            }

            repositories.Write(cli.Out);
            await cli.Out.WriteLineAsync();
            managers.Write(cli.Out);
            await cli.Out.WriteLineAsync($"\nTotal without copies: {HumanUnits.Size(info.Size)}");
            if (info.UnderreplicatedSize > 0)
            {
                await cli.Out.WriteLineAsync(
                    $"With fewer than {info.Spec.Replicas} copies on ready managers: {HumanUnits.Size(info.UnderreplicatedSize)}"
                );
            }
        });

    private static Command Remove(CliContext cli)
    {
        var images = new Argument<string[]>("REPOSITORY:TAG|REPOSITORY@DIGEST") { Arity = ArgumentArity.OneOrMore };
        return cli.OnEngine(new Command("rm", "Delete tags, or manifests with all their tags") { images }, (parsed, client, cancellation) =>
            cli.ForEachAsync(parsed.GetRequiredValue(images), async image =>
            {
                var end = image.IndexOf('@', StringComparison.Ordinal) is > 0 and var at ? at : image.LastIndexOf(':');
                if (end <= 0)
                {
                    throw new CommandException($"\"{image}\" has no tag: use REPOSITORY:TAG or REPOSITORY@DIGEST", CliContext.UsageError);
                }

                await client.DeleteFromRegistryAsync(image[..end], image[(end + 1)..], cancellation);
                await cli.Out.WriteLineAsync(image);
            })
        );
    }
}
