using System.CommandLine;
using System.Security.Cryptography;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Linux;
using Command = System.CommandLine.Command;

namespace Swarm.Cli.OwnCommands.Registry;

/// <summary>`swarm registry user`, `grant` and `revoke`.</summary>
internal static class RegistryUserCommands
{
    private const int GeneratedLength = 32;

    private const string Letters = "abcdefghijkmnpqrstuvwxyzABCDEFGHJKLMNPQRSTUVWXYZ23456789";

    private const string Anyone = "User, or \"anonymous\" for clients that do not log in";

    private const string Pattern = "Repository such as team/app, prefix such as 'team/*', or '*' for all";

    public static Command Build(CliContext cli) => new("user", "Manage the registry's users") { Add(cli), List(cli), Remove(cli) };

    public static Command Grant(CliContext cli)
    {
        var user = new Argument<string>("USER") { Description = Anyone };
        var access = new Argument<string>("ACCESS") { Description = "pull, push or delete. Each includes the ones before it" };
        var repositories = new Argument<string>("REPOSITORIES") { Description = Pattern };
        return cli.OnEngine(
            new Command("grant", "Allow a user to access repositories") { user, access, repositories },
            (parsed, client, cancellation) =>
                client.GrantRegistryAccessAsync(
                    parsed.GetRequiredValue(user),
                    new RegistryGrant { Access = parsed.GetRequiredValue(access), Repositories = parsed.GetRequiredValue(repositories) },
                    cancellation
                )
        );
    }

    public static Command Revoke(CliContext cli)
    {
        var user = new Argument<string>("USER") { Description = Anyone };
        var repositories = new Argument<string>("REPOSITORIES") { Description = "The same text as in the grant" };
        return cli.OnEngine(
            new Command("revoke", "Remove a grant, also for the tokens that were issued") { user, repositories },
            (parsed, client, cancellation) =>
                client.RevokeRegistryAccessAsync(parsed.GetRequiredValue(user), parsed.GetRequiredValue(repositories), cancellation)
        );
    }

    private static Command Add(CliContext cli)
    {
        var name = new Argument<string>("USER");
        var fromInput = new Option<bool>("--password-stdin") { Description = "Read the password from the standard input" };
        var expires = new Option<string?>("--expires")
        {
            Description = "How long the password is valid, such as 720h",
            HelpName = "duration",
        };
        var command = new Command("add", "Create a user, or change the password. Without an option, generates and prints one")
        {
            name,
            fromInput,
            expires,
        };
        return cli.OnEngine(command, async (parsed, client, cancellation) =>
        {
            var isGiven = parsed.GetValue(fromInput);
            var password = isGiven
                ? TextFile.Read(StandardStreams.OfProcess().Input, "stdin").TrimEnd('\r', '\n')
                : RandomNumberGenerator.GetString(Letters, GeneratedLength);
            var lifetime = parsed.GetValue(expires) is { } text ? GoDuration.Parse(text) / 1_000_000_000 : 0;
            await client.SetRegistryUserAsync(
                parsed.GetRequiredValue(name),
                new RegistryPassword { Password = password, Lifetime = lifetime },
                cancellation
            );
            if (!isGiven)
            {
                await cli.Out.WriteLineAsync(password);
            }
        });
    }

    private static Command List(CliContext cli)
    {
        var format = TextTable.FormatOption();
        return cli.OnEngine(new Command("ls", "List the users and their grants") { format }, async (parsed, client, cancellation) =>
        {
            var table = new TextTable("USER", "EXPIRES", "GRANTS");
            foreach (var user in (await client.RegistryAsync(cancellation)).Users)
            {
                table.Add(
                    user.Name,
                    user.Expires is { } time ? $"{time.UtcDateTime:yyyy-MM-dd HH:mm}" : "never",
                    string.Join(", ", user.Grants.Select(grant => $"{grant.Access} {grant.Repositories}"))
                );
            }

            table.Write(cli.Out, parsed.GetValue(format));
        });
    }

    private static Command Remove(CliContext cli)
    {
        var names = new Argument<string[]>("USER") { Arity = ArgumentArity.OneOrMore };
        return cli.OnEngine(new Command("rm", "Remove users and their grants") { names }, (parsed, client, cancellation) =>
            cli.ForEachAsync(parsed.GetRequiredValue(names), async name =>
            {
                await client.RemoveRegistryUserAsync(name, cancellation);
                await cli.Out.WriteLineAsync(name);
            })
        );
    }
}
