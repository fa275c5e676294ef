using Swarm.Api.Wire;
using Swarm.Cli.Output;

namespace Swarm.Cli.Services;

/// <summary>Commands for the revisions of a service: history, rollback and promote.</summary>
internal static class RevisionCommands
{
    public static Command History()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", null, "Format of the output: table, table TEMPLATE, json or TEMPLATE");
        return new Command("SERVICE", "Show the revisions of a service", flags, ArgumentCount.Exactly(1), async call =>
        {
            var session = call.Session;
            var fields = new FieldList<ServiceRevision>
            {
                { "Revision", "REVISION", revision => $"{revision.Revision}" },
                { "CreatedAt", "CREATED AT", revision => Units.Time(revision.CreatedAt, session.Time.LocalTimeZone) },
                { "CreatedSince", "CREATED", revision => Units.Age(revision.CreatedAt, session.Time) },
                { "Author", "AUTHOR", revision => revision.Author },
                { "Image", "IMAGE", revision => revision.Image?.Split('@')[0] ?? "" },
                { "Digest", "DIGEST", revision => revision.Image?.Split('@') is [_, var digest] ? Units.ShortId(digest) : "" },
                { "Changes", "CHANGES", revision => string.Join(", ", revision.Changes) },
                { "Outcome", "OUTCOME", revision => revision.Outcome },
                { "Verdict", "OUTCOME", OutcomeOf },
                { "Role", "ROLE", RoleOf },
            };
            const string table = "{{.Revision}}\t{{.CreatedSince}}\t{{.Author}}\t{{.Image}}\t{{.Changes}}\t{{.Verdict}}\t{{.Role}}";
            var history = await session.Engine.ServiceHistoryAsync(call.Arguments[0], call.Cancellation);
            await new ListFormat<ServiceRevision>(fields, table).WriteAsync(session, format.Value, history);
            return 0;
        });
    }

    public static Command Rollback()
    {
        var flags = new FlagSet();
        var to = flags.Number("to", null, "Return to this revision of the service's history", "uint");
        var dryRun = flags.Switch("dry-run", null, "Only show where the rollback leads, and what it would change");
        var wait = new WaitFlags(flags);
        return new Command("SERVICE", "Return a service to its previous specification", flags, ArgumentCount.Exactly(1), call =>
        {
            int? revision = to.Value is { } number ? int.CreateSaturating(number) : null;
            return dryRun.Value ? DescribeAsync(call, revision) : RollbackAsync(call, wait, revision);
        });
    }

    public static Command Promote()
    {
        var flags = new FlagSet();
        var wait = new WaitFlags(flags);
        return new Command("SERVICE", "Continue an update beyond its canaries", flags, ArgumentCount.Exactly(1), async call =>
        {
            var (session, name) = (call.Session, call.Arguments[0]);
            await session.Engine.PromoteServiceAsync(await session.Engine.ServiceAsync(name, call.Cancellation), call.Cancellation);
            await session.Out.WriteLineAsync(name);
            return await wait.WaitAsync(session, call.Arguments, call.Cancellation);
        });
    }

    internal static async Task<int> RollbackAsync(Invocation call, WaitFlags wait, int? revision)
    {
        var (session, name) = (call.Session, call.Arguments[0]);
        var found = await session.Engine.ServiceAsync(name, call.Cancellation);
        var rollback =
            session.IsDocker && revision is null
                ? session.Engine.UndoLastRequestAsync(found, call.Cancellation)
                : session.Engine.RollbackServiceAsync(found, revision, call.Cancellation);
        var answer = await rollback;
        await session.Out.WriteLineAsync(name);
        if (found.Revision is not null)
        {
            // Scripts expect only the name on standard output.
            var now = await Polling.AskAsync(session, () => session.Engine.ServiceAsync(found.ID, call.Cancellation), call.Cancellation);
            if (now.Version?.Index != found.Version?.Index)
            {
                await session.Error.WriteLineAsync(TargetOf(found, now));
            }
        }

        foreach (var warning in answer.Warnings ?? [])
        {
            await session.Error.WriteLineAsync(warning);
        }

        return await wait.WaitAsync(session, call.Arguments, call.Cancellation, isRollback: true);
    }

    private static async Task<int> DescribeAsync(Invocation call, int? revision)
    {
        var found = await call.Session.Engine.ServiceAsync(call.Arguments[0], call.Cancellation);
        var plan = await call.Session.Engine.PlanServiceRollbackAsync(found.ID, revision, call.Cancellation);
        var way = plan.Revision == found.Revision ? "stay at" : $"go from revision {found.Revision} to";
        await call.Session.Out.WriteLineAsync($"would {way} revision {plan.Revision} ({plan.Image.Split('@')[0]}), and change:");
        foreach (var change in plan.Changes.DefaultIfEmpty("nothing"))
        {
            await call.Session.Out.WriteLineAsync($"  {change}");
        }

        return 0;
    }

    private static string TargetOf(Service before, Service now)
    {
        var target = $"revision {now.Revision} ({now.Spec?.TaskTemplate?.ContainerSpec?.Image?.Split('@')[0]})";
        return now.Revision == before.Revision
            ? $"staying at {target}, and rolling back only other settings: --to chooses another revision"
            : $"rolling back from revision {before.Revision} to {target}";
    }

    private static string OutcomeOf(ServiceRevision revision) =>
        revision switch
        {
            { Rejected: false } => revision.Outcome,
            { Outcome: "" } => "rejected",
            _ => $"{revision.Outcome}, rejected",
        };

    private static string RoleOf(ServiceRevision revision) =>
        revision switch
        {
            { Current: true } => "current",
            { RollbackTarget: true } => "rollback target",
            _ => "",
        };
}
