using System.CommandLine;
using Swarm.Api.Wire;
using Swarm.Cli.Output;
using Swarm.Images;
using Swarm.Linux;
using Command = System.CommandLine.Command;

namespace Swarm.Cli.OwnCommands.Cluster;

/// <summary>`swarm alert`.</summary>
public static class AlertCommands
{
    public static Command Build(CliContext cli) =>
        new("alert", "Send the cluster's failures to Slack, Discord, ntfy or Alertmanager")
        {
            Add(cli),
            List(cli),
            Test(cli),
            Remove(cli),
            Mute(cli),
            BackupAge(cli),
        };

    private static Command Add(CliContext cli)
    {
        var name = new Argument<string>("NAME") { Description = "Name of the receiver, which appears in the title of its messages" };
        var kind = new Argument<string>("KIND") { Description = "slack, discord, ntfy, alertmanager, or ping for a request every minute" };

        // The parser's own error would print the URL.
        var misplaced = new Argument<string[]>("URL") { Arity = ArgumentArity.ZeroOrMore, Hidden = true };
        var command = new Command("add", "Add a receiver, or change its URL. The URL is read from the standard input")
        {
            name,
            kind,
            misplaced,
        };
        return cli.OnEngine(command, async (parsed, client, cancellation) =>
        {
            if (parsed.GetValue(misplaced) is [_, ..] || parsed.GetRequiredValue(kind).Contains('/'))
            {
                throw new FormatException("the URL is a secret, so it is read from the standard input: swarm alert add NAME KIND < FILE");
            }

            var url = await SecretPrompt.AskAsync(cli, "URL: ", cancellation) ?? TextFile.Read(StandardStreams.OfProcess().Input, "stdin");
            await client.AddReceiverAsync(new(parsed.GetRequiredValue(name), parsed.GetRequiredValue(kind), url.Trim()), cancellation);
            await cli.Out.WriteLineAsync(parsed.GetRequiredValue(name));
        });
    }

    private static Command List(CliContext cli)
    {
        var format = TextTable.FormatOption();
        return cli.OnEngine(new Command("ls", "List the receivers and the open alerts") { format }, async (parsed, client, cancellation) =>
            Write(await client.AlertsAsync(cancellation), cli, parsed.GetValue(format))
        );
    }

    private static void Write(AlertList list, CliContext cli, string? format)
    {
        var table = new TextTable("NAME", "KIND", "LAST DELIVERY", "UNSENT", "PROBLEM");
        foreach (var receiver in list.Receivers)
        {
            table.Add(
                receiver.Name,
                receiver.Kind,
                receiver.DeliveredAt is { } at ? $"{at:u}" : "never",
                $"{receiver.Unsent}",
                receiver.Problem ?? ""
            );
        }

        table.Write(cli.Out, format);
        var output = TextTable.IsUsual(format) ? cli.Out : cli.Error;
        if (list.MutedUntil is { } until)
        {
            output.WriteLine($"\nAlerts are muted until {until:u}.");
        }

        if (list.MaxBackupAge > 0)
        {
            var age = TimeSpan.FromTicks(list.MaxBackupAge / TimeSpan.NanosecondsPerTick);
            output.WriteLine($"\nAn alert is sent if no backup succeeds for {Units.GoDuration(age)}.");
        }

        foreach (var alert in list.Alerts)
        {
            output.WriteLine($"\nFAILING since {alert.Since:u}: {alert.Message}\n  Next: {alert.Remedy}");
        }
    }

    private static Command Test(CliContext cli)
    {
        var names = new Argument<string[]>("NAME") { Arity = ArgumentArity.OneOrMore };
        return cli.OnEngine(new Command("test", "Send a test message from this manager") { names }, (parsed, client, cancellation) =>
            cli.ForEachAsync(parsed.GetRequiredValue(names), async name =>
            {
                await client.TestReceiverAsync(name, cancellation);
                await cli.Out.WriteLineAsync($"{name} accepted the test");
            })
        );
    }

    private static Command Remove(CliContext cli)
    {
        var names = new Argument<string[]>("NAME") { Arity = ArgumentArity.OneOrMore };
        return cli.OnEngine(new Command("rm", "Remove receivers") { names }, (parsed, client, cancellation) =>
            cli.ForEachAsync(parsed.GetRequiredValue(names), async name =>
            {
                await client.RemoveReceiverAsync(name, cancellation);
                await cli.Out.WriteLineAsync(name);
            })
        );
    }

    private static Command Mute(CliContext cli)
    {
        var duration = new Argument<string>("DURATION") { Description = "How long, such as 2h. 0 ends it" };
        return cli.OnEngine(new Command("mute", "Send no alerts for a time") { duration }, (parsed, client, cancellation) =>
            client.MuteAlertsAsync(GoDuration.Parse(parsed.GetRequiredValue(duration)), cancellation)
        );
    }

    private static Command BackupAge(CliContext cli)
    {
        var age = new Argument<string>("DURATION") { Description = "The greatest age, such as 26h. 0 turns the check off" };
        return cli.OnEngine(
            new Command("backup-age", "Make it a failure if the last `backup --all` is older") { age },
            (parsed, client, cancellation) => client.LimitBackupAgeAsync(GoDuration.Parse(parsed.GetRequiredValue(age)), cancellation)
        );
    }
}
