using Swarm.Cli.Output;
using Swarm.Cli.Services;
using Swarm.Compose;
using Swarm.Compose.Conversion;
using Swarm.Compose.Deployment;

namespace Swarm.Cli.Stacks;

/// <summary>`docker stack` commands that show or remove stacks.</summary>
internal static class StackCommands
{
    public static Command List()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", null, "Format of the output: table, table TEMPLATE, json or TEMPLATE");
        return new Command("", "List stacks", flags, ArgumentCount.None, async call =>
        {
            var services = await call.Session.Engine.ServicesAsync(call.Cancellation, KeyValuePair.Create("label", StackLabels.Namespace));
            var stacks = services
                .GroupBy(service => service.Spec?.Labels?.GetValueOrDefault(StackLabels.Namespace) ?? "", StringComparer.Ordinal)
                .OrderBy(stack => stack.Key, StringComparer.Ordinal);
            var fields = new FieldList<IGrouping<string, Api.Wire.Service>>
            {
                { "Name", "NAME", stack => stack.Key },
                { "Services", "SERVICES", stack => stack.Count().ToString() },
                { "Orchestrator", "ORCHESTRATOR", _ => "Swarm" },
            };
            await new ListFormat<IGrouping<string, Api.Wire.Service>>(fields, "{{.Name}}\t{{.Services}}").WriteAsync(
                call.Session,
                format.Value,
                stacks
            );
            return 0;
        });
    }

    public static Command Services() =>
        ListCommand.Build(
            "STACK",
            "List the services of a stack",
            ArgumentCount.Exactly(1),
            arguments => StackDeployment.StackFilter(NameOf(arguments[0])),
            Missing
        );

    public static Command Tasks()
    {
        var flags = new FlagSet();
        var show = new TaskFlags(flags);
        return new Command("STACK", "List the tasks of a stack", flags, ArgumentCount.Exactly(1), async call =>
        {
            var tasks = await show.FindAsync(call, StackDeployment.StackFilter(call.Arguments[0]));
            if (tasks.Count == 0)
            {
                throw new CommandException($"nothing found in stack: {call.Arguments[0]}");
            }

            await show.WriteAsync(call, tasks);
            return 0;
        });
    }

    public static Command Remove()
    {
        var flags = new FlagSet();
        var detach = flags.Switch("detach", 'd', "Do not wait until the stack is gone", initial: true);
        var volumes = flags.Switch("volumes", 'v', "Also delete its named and anonymous volumes on all nodes, as compose down does");
        return new Command("STACK [STACK...]", "Remove one or more stacks", flags, ArgumentCount.AtLeast(1), call => call.ForEachAsync(
                async stack =>
                {
                    if (!await RemoveAsync(call.Session, NameOf(stack), waits: !detach.Value, volumes.Value, call.Cancellation))
                    {
                        await call.Session.Error.WriteLineAsync(Missing([stack]));
                    }

                    return null;
                }
            ));
    }

    /// <summary>Returns whether anything of the stack was found.</summary>
    private static async Task<bool> RemoveAsync(Session session, string stack, bool waits, bool withVolumes, CancellationToken cancellation)
    {
        var removal = new StackRemoval(session.Engine, session.Time, session.Out.WriteLine);
        StackVolumes? volumes = null;
        if (withVolumes)
        {
            volumes = await StackVolumes.FindAsync(session.Engine, stack, cancellation);
        }

        var isFound = true;
        try
        {
            await removal.RemoveAsync(stack, cancellation);
        }
        catch (ComposeException)
        {
            isFound = false;
        }

        if (withVolumes || (waits && isFound))
        {
            await removal.WaitAsync(stack, cancellation);
        }

        return (volumes is not null && await volumes.RemoveAsync(session.Out.WriteLine, session.Warn, cancellation)) || isFound;
    }

    private static string Missing(IReadOnlyList<string> arguments) => $"Nothing found in stack: {arguments[0]}";

    private static string NameOf(string stack)
    {
        if (string.IsNullOrWhiteSpace(stack))
        {
            throw new CommandException($"invalid stack name: \"{stack}\"");
        }

        return stack;
    }
}
