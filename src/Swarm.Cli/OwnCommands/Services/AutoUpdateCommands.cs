using System.CommandLine;
using Swarm.Api.Wire;
using Swarm.Cli.Output;
using Command = System.CommandLine.Command;

namespace Swarm.Cli.OwnCommands.Services;

/// <summary>`swarm autoupdate ls`, `history`, `check` and `token`.</summary>
public static class AutoUpdateCommands
{
    public static Command Build(CliContext cli) =>
        new("autoupdate", "Manage services that follow the tag of their image") { List(cli), History(cli), Check(cli), Token(cli) };

    private static Command List(CliContext cli)
    {
        var format = TextTable.FormatOption();
        return cli.OnEngine(
            new Command("ls", "List the services with the result of their last check") { format },
            async (parsed, client, cancellation) =>
            {
                var table = new TextTable("SERVICE", "IMAGE", "DIGEST", "WEBHOOK", "LAST UPDATE", "STATE");
                foreach (var one in (await client.AutoUpdatesAsync(cancellation)).OrderBy(one => one.Name, StringComparer.Ordinal))
                {
                    var last = one.History is [.., var update] ? $"{update.StartedAt:u} {StateOf(update)}" : "";
                    table.Add(one.Name, one.Image.Split('@')[0], DigestOf(one.Image), one.HasWebhook ? "yes" : "no", last, Text(one.Check));
                }

                table.Write(cli.Out, parsed.GetValue(format));
            }
        );
    }

    private static Command History(CliContext cli)
    {
        var name = new Argument<string>("SERVICE");
        var format = TextTable.FormatOption();
        return cli.OnEngine(
            new Command("history", "Show the latest automatic updates") { name, format },
            async (parsed, client, cancellation) =>
            {
                var table = new TextTable("STARTED", "FROM", "TO", "STATE", "MESSAGE");
                foreach (var update in (await client.AutoUpdateAsync(parsed.GetRequiredValue(name), cancellation)).History)
                {
                    table.Add($"{update.StartedAt:u}", DigestOf(update.From), DigestOf(update.To), StateOf(update), update.Message ?? "");
                }

                table.Write(cli.Out, parsed.GetValue(format));
            }
        );
    }

    private static Command Check(CliContext cli)
    {
        var name = new Argument<string>("SERVICE");
        var force = new Option<bool>("--force") { Description = "Update outside of the window, or to an image that was rolled back" };
        var detach = new Option<bool>("--detach", "-d") { Description = "Do not wait for the end of the update" };
        var command = new Command("check", "Check the tag now, and update the service if it has moved") { name, force, detach };
        return cli.OnEngine(command, async (parsed, client, cancellation) =>
        {
            var service = parsed.GetRequiredValue(name);
            var check = await client.CheckTagAsync(service, parsed.GetValue(force), cancellation);
            if (check.Outcome is "failed" or "blocked")
            {
                throw new CommandException($"{service}: {Text(check)}");
            }

            await cli.Out.WriteLineAsync($"{service}: {Text(check)} ({check.Image})");
            if (check.Outcome != "updating" || parsed.GetValue(detach))
            {
                return;
            }

            var ended = await Polling.UntilAsync(EndedAsync, cli.Time, cancellation);
            if (ended is not { State: "completed", Message: null })
            {
                throw new CommandException($"{service}: {ended.Message}");
            }

            await cli.Out.WriteLineAsync($"{service}: update completed");

            async Task<AutoUpdateEntry?> EndedAsync()
            {
                var update = (await client.AutoUpdateAsync(service, cancellation)).History.LastOrDefault(one => one.To == check.Image)
                    ?? throw new CommandException("the update is no longer in the history");
                return update.State == "updating" ? null : update;
            }
        });
    }

    private static Command Token(CliContext cli)
    {
        var name = new Argument<string>("SERVICE");
        var remove = new Option<bool>("--rm") { Description = "Remove the token instead" };
        var command = new Command("token", "Print a new token for the service's webhook, which replaces the old one") { name, remove };
        return cli.OnEngine(command, async (parsed, client, cancellation) =>
        {
            var service = parsed.GetRequiredValue(name);
            await (
                parsed.GetValue(remove)
                    ? client.RemoveUpdateTokenAsync(service, cancellation)
                    : cli.Out.WriteLineAsync(await client.CreateUpdateTokenAsync(service, cancellation))
            );
        });
    }

    private static string Text(TagCheckResult check) => check.Reason is null ? check.Outcome : $"{check.Outcome}: {check.Reason}";

    private static string StateOf(AutoUpdateEntry update) => update.State.Replace('_', ' ');

    private static string DigestOf(string image) => image.Split('@') is [_, var digest] ? Units.ShortId(digest) : "";
}
