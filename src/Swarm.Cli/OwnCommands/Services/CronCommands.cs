using System.CommandLine;
using Swarm.Api.Wire;
using Command = System.CommandLine.Command;

namespace Swarm.Cli.OwnCommands.Services;

/// <summary>`swarm cron ls`, `history` and `run`.</summary>
public static class CronCommands
{
    public static Command Build(CliContext cli) =>
        new("cron", "Manage services with the label swarm.cron") { List(cli), History(cli), Run(cli) };

    private static Command List(CliContext cli)
    {
        var format = TextTable.FormatOption();
        return cli.OnEngine(
            new Command("ls", "List the schedules with their next and last runs") { format },
            async (parsed, client, cancellation) =>
            {
                var table = new TextTable("SERVICE", "SCHEDULE", "TIME ZONE", "NEXT", "LAST", "STATE");
                foreach (var one in (await client.SchedulesAsync(cancellation)).OrderBy(one => one.Name, StringComparer.Ordinal))
                {
                    var last = one.Runs.FirstOrDefault(run => run.State == "running") ?? one.Runs.LastOrDefault();
                    var state = one.Problem ?? (last is null ? "" : Outcome(last));
                    table.Add(one.Name, one.Schedule, one.TimeZone, one.Next is [var next, ..] ? Text(next) : "", Text(last?.DueAt), state);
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
            new Command("history", "Show the latest and the next runs") { name, format },
            async (parsed, client, cancellation) =>
            {
                var schedule = await client.ScheduleAsync(parsed.GetRequiredValue(name), cancellation);
                var table = new TextTable($"DUE ({schedule.TimeZone})", "STARTED BY", "DURATION", "STATE");
                foreach (var run in schedule.Runs)
                {
                    var duration = run.EndedAt - run.StartedAt is { } taken ? $"{taken.TotalSeconds:0.0}s" : "";
                    table.Add(
                        Text(run.DueAt),
                        run.StartedAt is null ? ""
                            : run.Manual ? "user"
                            : "schedule",
                        duration,
                        Outcome(run)
                    );
                }

                foreach (var next in schedule.Next)
                {
                    table.Add(Text(next), "", "", "planned");
                }

                table.Write(cli.Out, parsed.GetValue(format));
                if (schedule.Problem is { } problem)
                {
                    throw new CommandException(problem);
                }
            }
        );
    }

    private static Command Run(CliContext cli)
    {
        var name = new Argument<string>("SERVICE");
        var detach = new Option<bool>("--detach", "-d") { Description = "Do not wait for the end of the run" };
        return cli.OnEngine(new Command("run", "Start a run now") { name, detach }, async (parsed, client, cancellation) =>
        {
            var service = parsed.GetRequiredValue(name);
            var run = await client.RunScheduledAsync(service, cancellation);
            var shown = "";
            await ShowAsync(run);
            return parsed.GetValue(detach) || (await Polling.UntilAsync(EndedAsync, cli.Time, cancellation)).State == "succeeded" ? 0 : 1;

            async Task<CronRunInfo?> EndedAsync()
            {
                var now = (await client.ScheduleAsync(service, cancellation)).Runs.FirstOrDefault(one => one.DueAt == run.DueAt)
                    ?? throw new CommandException("the run is no longer in the history");
                await ShowAsync(now);
                return now.State is "queued" or "running" ? null : now;
            }

            async Task ShowAsync(CronRunInfo now)
            {
                if (Outcome(now) != shown)
                {
                    await cli.Out.WriteLineAsync($"{service}: {shown = Outcome(now)}");
                }
            }
        });
    }

    private static string Outcome(CronRunInfo run) => run.Message is null ? run.State : $"{run.State}: {run.Message}";

    private static string Text(DateTimeOffset? time) => $"{time:yyyy-MM-dd HH:mm:ss}";
}
