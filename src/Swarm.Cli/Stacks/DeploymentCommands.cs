using System.Globalization;
using Swarm.Api.Wire;
using Swarm.Cli.Output;
using Swarm.Cli.Services;
using Swarm.Compose.Deployment;

namespace Swarm.Cli.Stacks;

/// <summary>`stack history` and `stack rollback`.</summary>
internal static class DeploymentCommands
{
    internal const string MessageHelp = "A note for the stack's history, such as the commit",
        StopJobsHelp = "Stop a job of an earlier deployment that is still running, instead of waiting for it";

    public static Command History()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", null, "Format of the output: table, table TEMPLATE, json or TEMPLATE");
        return new Command(
            "STACK [NUMBER]",
            "List the deployments of a stack, or show one",
            flags,
            ArgumentCount.Between(1, 2),
            async call =>
            {
                var (session, stack) = (call.Session, call.Arguments[0]);
                var history = await ReadAsync(call, stack);
                if (call.Arguments is [_, var number])
                {
                    var one = Find(history, stack, number);
                    await DeploymentWatch.ExplainAsync(session, stack, one, call.Cancellation);
                    await ShowAsync(session, one, format.Value);
                    return 0;
                }

                var fields = new FieldList<DeploymentInfo>
                {
                    { "Number", "NUMBER", deployment => $"{deployment.Number}" },
                    { "CreatedAt", "CREATED AT", deployment => Units.Time(deployment.CreatedAt, session.Time.LocalTimeZone) },
                    { "CreatedSince", "CREATED", deployment => Units.Age(deployment.CreatedAt, session.Time) },
                    { "Author", "AUTHOR", deployment => deployment.Author },
                    { "Kind", "KIND", deployment => deployment.Kind },
                    { "Outcome", "OUTCOME", deployment => deployment.Outcome },
                    { "Verdict", "OUTCOME", deployment => deployment.Verdict },
                    { "Cause", "CAUSE", deployment => deployment.Cause },
                    { "Changes", "CHANGES", deployment => deployment.ChangesIn(stack) },
                    { "Message", "MESSAGE", deployment => deployment.Note },
                };
                const string table = "{{.Number}}\t{{.CreatedSince}}\t{{.Author}}\t{{.Verdict}}\t{{.Changes}}\t{{.Message}}";
                await new ListFormat<DeploymentInfo>(fields, table).WriteAsync(session, format.Value, history.Deployments);
                return 0;
            }
        );
    }

    public static Command Rollback()
    {
        var flags = new FlagSet();
        var to = flags.Number("to", null, "Return to the state after this deployment of the stack's history", "uint");
        var dryRun = flags.Switch("dry-run", null, "Only show what the rollback would change");
        var message = flags.Text("message", 'm', MessageHelp);
        var stopJobs = flags.Switch("stop-jobs", null, StopJobsHelp);
        var wait = new WaitFlags(flags);
        return new Command("STACK [NUMBER]", "Undo a deployment of a stack", flags, ArgumentCount.Between(1, 2), async call =>
        {
            var (session, stack) = (call.Session, call.Arguments[0]);
            var history = await ReadAsync(call, stack);
            var named = call.Arguments is [_, var text] ? Find(history, stack, text) : null;
            if (named is not null && !history.ReadsAllFields)
            {
                throw new CommandException("this manager would undo the last deployment whatever its number: upgrade it, or use --to");
            }

            var returnsTo = to.Value is { } number ? int.CreateSaturating(number) : (int?)null;
            var request = new StackRollbackRequest(returnsTo, dryRun.Value, message.Value, stopJobs.Value) { Number = named?.Number };
            var (deployment, warnings) = await session.Engine.RollBackStackAsync(stack, request, call.Cancellation);
            Array.ForEach(warnings, session.Warn);
            var undone = $"deployment{(deployment!.Undoes.Length > 1 ? "s" : "")} {string.Join(", ", deployment.Undoes)} of stack {stack}";
            var rest = deployment.Services.Any(step => step.IsChanged) ? "" : ", of which nothing is in effect";
            if (dryRun.Value || !wait.IsQuiet)
            {
                await session.Out.WriteLineAsync($"{(dryRun.Value ? "Would undo" : "Undoing")} {undone}{rest}");
            }

            if (!dryRun.Value)
            {
                var watch = new DeploymentWatch(session, stack, wait);
                return await watch.ReportAsync(await watch.FollowAsync(deployment, call.Cancellation), call.Cancellation);
            }

            foreach (var step in deployment.Services.Where(step => step.IsChanged))
            {
                var changes = string.Join(", ", step.Changes ?? []);
                await session.Out.WriteLineAsync(
                    $"{step.Name} would get revision {step.To} ({StepInfo.Shorten(step.NewImage)}), and change: {changes}"
                );
            }

            return 0;
        });
    }

    private static DeploymentInfo Find(DeploymentHistory history, string stack, string number) =>
        Array.Find(history.Deployments, deployment => deployment.Number.ToString(CultureInfo.InvariantCulture) == number)
        ?? throw new CommandException($"stack {stack} has no deployment {number}");

    private static async Task<DeploymentHistory> ReadAsync(Invocation call, string stack)
    {
        var (engine, filter) = (call.Session.Engine, StackDeployment.StackFilter(stack));
        if (string.IsNullOrWhiteSpace(stack) || (await engine.ServicesAsync(call.Cancellation, filter)).Count == 0)
        {
            throw new CommandException($"nothing found in stack: {stack}");
        }

        return await engine.TryDeploymentsAsync(stack, call.Cancellation)
            ?? throw new CommandException("this engine records no deployments: that needs Swarm's daemon");
    }

    private static Task ShowAsync(Session session, DeploymentInfo deployment, string format)
    {
        var fields = new FieldList<StepInfo>
        {
            { "Name", "SERVICE", step => step.Name },
            { "State", "STATE", step => step.State },
            { "Before", "BEFORE", step => step.From > 0 ? $"{step.From}" : "" },
            { "After", "AFTER", step => step.To > 0 ? $"{step.To}" : "" },
            { "Image", "IMAGE", step => step.ShortImage },
            { "Waits", "WAITS", step => step.State is StepInfo.Waiting or StepInfo.NotBegun ? step.Text : "" },
        };
        const string table = "{{.Name}}\t{{.State}}\t{{.Before}}\t{{.After}}\t{{.Image}}\t{{.Waits}}";
        return new ListFormat<StepInfo>(fields, table).WriteAsync(session, format, deployment.Services);
    }
}
