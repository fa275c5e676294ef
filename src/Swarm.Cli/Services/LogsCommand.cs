using System.Text;
using Swarm.Api.Client;
using Swarm.Cli.Containers;
using Swarm.Cli.Output;

namespace Swarm.Cli.Services;

/// <summary>`docker service logs`: the output of all tasks, each line with the task and the node that it comes from.</summary>
internal static class LogsCommand
{
    private const string Prefix = "com.docker.swarm.";

    public static Command Create()
    {
        var flags = new FlagSet();
        var details = flags.Switch("details", null, "Show the extra attributes of the log driver");
        var follow = flags.Switch("follow", 'f', "Go on with new output");
        var noResolve = flags.Switch("no-resolve", null, "Show IDs instead of names");
        var noTaskIds = flags.Switch("no-task-ids", null, "Do not show the IDs of tasks");
        var noTruncate = flags.Switch("no-trunc", null, "Do not shorten the output");
        var raw = flags.Switch("raw", null, "Show the lines alone");
        var since = flags.Text("since", null, "Show logs since a time such as 2024-01-02T13:23:37Z, or 42m ago");
        var tail = flags.Text("tail", 'n', "Number of lines from the end", "all");
        var timestamps = flags.Switch("timestamps", 't', "Show the time of each line");
        return new Command("SERVICE|TASK", "Show the output of a service or a task", flags, ArgumentCount.Exactly(1), async call =>
        {
            var session = call.Session;
            var (path, hasTerminal) = await FindAsync(call);
            var isRaw = raw.Value || hasTerminal;
            var query = new QueryString()
                .Add("stdout", true)
                .Add("stderr", true)
                .Add("details", !isRaw || details.Value)
                .Add("follow", follow.Value)
                .Add("timestamps", timestamps.Value)
                .Add("tail", tail.Value)
                .Add("since", Times.Parse("since", since.Value, session.Time));
            using var response = await session.Engine.RequestAsync(HttpMethod.Get, $"{path}/logs{query}", call.Cancellation);
            await using var stream = await response.Content.ReadAsStreamAsync(call.Cancellation);
            if (isRaw)
            {
                await ContainerOutput.CopyAsync(stream, !hasTerminal, session.Streams, call.Cancellation);
                return 0;
            }

            var names = new TaskNames(session, !noResolve.Value, !noTaskIds.Value, noTruncate.Value);
            await foreach (var frame in LogFrames.ReadAsync(stream, call.Cancellation))
            {
                var line = await DescribeAsync(
                    Encoding.UTF8.GetString(frame.Payload.Span),
                    timestamps.Value,
                    details.Value,
                    names,
                    call.Cancellation
                );
                var output = frame.IsError ? session.Streams.Error : session.Streams.Output;
                await output.WriteAsync(Encoding.UTF8.GetBytes(line), call.Cancellation);
                await output.FlushAsync(call.Cancellation);
            }

            return 0;
        });
    }

    /// <summary>Returns the path of the service or task, and whether its containers have a terminal, whose output has no frames.</summary>
    private static async Task<(string Path, bool HasTerminal)> FindAsync(Invocation call)
    {
        var (engine, name) = (call.Session.Engine, call.Arguments[0]);
        try
        {
            var service = await engine.ServiceAsync(name, call.Cancellation);
            return ($"/services/{service.ID}", service.Spec?.TaskTemplate?.ContainerSpec?.TTY == true);
        }
        catch (EngineClientException e) when (e.Status == System.Net.HttpStatusCode.NotFound)
        {
            try
            {
                var task = await engine.TaskAsync(name, call.Cancellation);
                return ($"/tasks/{task.ID}", task.Spec?.ContainerSpec?.TTY == true);
            }
            catch (EngineClientException missing) when (missing.Status == System.Net.HttpStatusCode.NotFound)
            {
                throw new CommandException($"no such task or service: {call.Arguments[0]}");
            }
        }
    }

    /// <param name="text">[time] attributes line.</param>
    private static async Task<string> DescribeAsync(
        string text,
        bool hasTime,
        bool showsDetails,
        TaskNames names,
        CancellationToken cancellation
    )
    {
        var parts = text.Split(' ', hasTime ? 3 : 2);
        var attributes = Values.Map(parts[^2].Split(',').Select(Uri.UnescapeDataString));
        var task = await names.DescribeAsync(
            attributes.GetValueOrDefault(Prefix + "service.id", ""),
            attributes.GetValueOrDefault(Prefix + "task.id", ""),
            attributes.GetValueOrDefault(Prefix + "node.id", ""),
            cancellation
        );
        var own = attributes.Where(one => !one.Key.StartsWith(Prefix, StringComparison.Ordinal)).Select(one => $"{one.Key}={one.Value}");
        return (hasTime ? parts[0] + " " : "") + task + "    | " + (showsDetails ? string.Join(',', own) + " " : "") + parts[^1];
    }

    /// <summary>Names of tasks by id, each looked up once.</summary>
    private sealed class TaskNames(Session session, bool resolves, bool showsIds, bool isUntruncated)
    {
        private readonly Dictionary<string, string> _names = [];

        public async Task<string> DescribeAsync(string service, string task, string node, CancellationToken cancellation)
        {
            if (_names.TryGetValue(task, out var known))
            {
                return known;
            }

            var slot = (await session.Engine.TaskAsync(task, cancellation)).Slot ?? 0;
            var serviceName = resolves ? (await session.Engine.ServiceAsync(service, cancellation)).Spec?.Name ?? service : service;
            var nodeName = resolves ? (await session.Engine.NodeAsync(node, cancellation)).Description?.Hostname ?? node : node;
            var id = !showsIds ? "" : "." + (isUntruncated ? task : Units.ShortId(task));
            return _names[task] = Model.TerminalText.Printable($"{serviceName}.{slot}{id}@{nodeName}");
        }
    }
}
