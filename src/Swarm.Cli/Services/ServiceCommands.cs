using System.Net;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Output;

namespace Swarm.Cli.Services;

/// <summary>`docker service` commands that show or remove services.</summary>
internal static class ServiceCommands
{
    public static Command Inspect()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", 'f', "Format of the output: json or TEMPLATE");
        var pretty = flags.Switch("pretty", null, "Print the most important fields for people");
        return new Command(
            "SERVICE [SERVICE...]",
            "Show everything about one or more services",
            flags,
            ArgumentCount.AtLeast(1),
            async call =>
            {
                if (pretty.Value && format.IsSet)
                {
                    throw new CommandException("--format is incompatible with human friendly format");
                }

                var chosen =
                    format.Value.Length > 0 ? format.Value : call.Session.ReadableConfiguration?.Text("serviceInspectFormat") ?? "";
                if (pretty.Value || chosen == "pretty")
                {
                    var networks = (await call.Session.Engine.NetworksAsync(call.Cancellation)).ToLookup(one => one.Id, one => one.Name);
                    return await call.ForEachAsync(async name =>
                        ServiceText.Describe((await GetAsync(call, name, "Error: ")).Read<Service>(), networks, call.Session.Time)
                    );
                }

                return await InspectFormat.RunAsync(call, chosen, name => GetAsync(call, name, "Error: "));
            }
        );
    }

    /// <summary>Returns a service with all defaults filled in.</summary>
    /// <param name="prefix">Precedes the error for a missing service.</param>
    private static async Task<Inspected> GetAsync(Invocation call, string name, string prefix = "")
    {
        try
        {
            return await Inspected.GetAsync<Service>(call, $"/services/{ApiPath.Segment(name)}?insertDefaults=true");
        }
        catch (EngineClientException e) when (e.Status == HttpStatusCode.NotFound)
        {
            throw new CommandException($"{prefix}no such service: {name}");
        }
    }

    public static Command Remove() =>
        new("SERVICE [SERVICE...]", "Remove one or more services", new FlagSet(), ArgumentCount.AtLeast(1), call =>
            call.ForEachAsync(name => call.Session.Engine.RemoveServiceAsync(name, call.Cancellation))
        );

    public static Command Tasks()
    {
        var flags = new FlagSet();
        var show = new TaskFlags(flags);
        return new Command("SERVICE [SERVICE...]", "List the tasks of one or more services", flags, ArgumentCount.AtLeast(1), async call =>
        {
            var ids = new List<KeyValuePair<string, string>>();
            var status = await call.ForEachAsync(async name =>
            {
                ids.Add(KeyValuePair.Create("service", (await GetAsync(call, name)).Read<Service>().ID));
                return null;
            });
            if (ids.Count > 0)
            {
                await show.WriteAsync(call, await show.FindAsync(call, ids));
            }

            return status;
        });
    }
}

/// <summary>The flags of all commands that list tasks.</summary>
internal sealed class TaskFlags(FlagSet flags)
{
    private readonly ListFlags _list = new(flags, "tasksFormat");
    private readonly Flag<bool> _noResolve = flags.Switch("no-resolve", null, "Show IDs instead of names");
    private readonly Flag<bool> _noTruncate = flags.Switch("no-trunc", null, "Do not shorten the output");

    /// <summary>Returns the tasks that match the flags and the command's own filters. The node `self` is that of the engine.</summary>
    public async Task<IReadOnlyList<TaskInspect>> FindAsync(Invocation call, IEnumerable<KeyValuePair<string, string>> own)
    {
        var (engine, filters) = (call.Session.Engine, _list.Filters.ToList());
        if (filters.RemoveAll(filter => filter is { Key: "node", Value: "self" }) > 0)
        {
            filters.Add(KeyValuePair.Create("node", (await engine.InfoAsync(call.Cancellation)).Swarm?.NodeID ?? ""));
        }

        return await engine.TasksAsync(call.Cancellation, [.. own, .. filters]);
    }

    public Task WriteAsync(Invocation call, IReadOnlyList<TaskInspect> tasks) =>
        new TaskList(call.Session, _noTruncate.Value, !_noResolve.Value).WriteAsync(
            tasks,
            _list.Format(call.Session),
            _list.IsQuiet,
            call.Cancellation
        );
}
