using System.CommandLine;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.OwnCommands;
using Swarm.Cli.Sessions;
using Swarm.Commands.Labs;
using Swarm.Lab.Nodes;
using Swarm.Linux;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Commands.Consensus;

/// <summary>`swarm raft`: shows the managers' replicas, the end of their log and their elections.</summary>
internal sealed class RaftCommand(CliContext cli)
{
    private const int StandardOutput = 1;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <summary>A node of a lab that is silent for this long is paused.</summary>
    private static readonly TimeSpan LabLimit = TimeSpan.FromSeconds(1);

    /// <summary>A manager that is asked about the others waits up to 4.5 s for distant ones.</summary>
    private static readonly TimeSpan ManagerLimit = TimeSpan.FromSeconds(10);

    private readonly Option<int> _entries = new("--tail", "-n")
    {
        DefaultValueFactory = _ => ConsensusPicture.DefaultEntries,
        Description = "Number of entries to show from the end of the log",
    };
    private readonly Option<bool> _once = new("--no-stream") { Description = "Show the state once, as without a terminal" };
    private readonly Option<string?> _format = TextTable.FormatOption(
        "Show only the managers, once: table, table TEMPLATE, json or TEMPLATE"
    );

    public Command Build() =>
        cli.OnEngine(
            new Command("raft", "Watch the consensus: terms, indexes, the log and elections") { _entries, _once, _format },
            RunAsync
        );

    private static TextTable TableOf<T>(OverviewColumn<T>[] columns, IEnumerable<T> rows)
    {
        var table = new TextTable([.. columns.Select(column => column.Name.ToUpperInvariant())]);
        foreach (var row in rows)
        {
            table.Add([.. columns.Select(column => column.Text(row))]);
        }

        return table;
    }

    private static void Write(ConsensusPicture picture, TextWriter output)
    {
        TableOf(picture.ManagerColumns, picture.Managers).Write(output);
        output.WriteLine();
        TableOf(picture.EntryColumns, picture.Entries).Write(output);
        if (picture.Elections.Count > 0)
        {
            output.WriteLine();
            OverviewColumn<ConsensusElection>[] columns =
            [
                new("Time", one => $"{one.At.UtcDateTime:HH:mm:ss.fff}Z"),
                new("Election", one => one.Text),
            ];
            TableOf(columns, picture.Elections).Write(output);
        }
    }

    private async Task RunAsync(ParseResult parsed, EngineClient client, CancellationToken cancellation)
    {
        var entries = parsed.GetValue(_entries);
        var picture = await TakeAsync(client, entries, cancellation);
        if (parsed.GetValue(_format) is { } format)
        {
            TableOf(picture.ManagerColumns, picture.Managers).Write(cli.Out, format);
        }
        else if (parsed.GetValue(_once) || Terminal.SizeOf(StandardOutput) is null)
        {
            Write(picture, cli.Out);
        }
        else
        {
            await WatchAsync(client, entries, cancellation);
        }
    }

    /// <summary>Draws over the last picture, which stays on the screen after Ctrl-C.</summary>
    private async Task WatchAsync(EngineClient client, int entries, CancellationToken cancellation)
    {
        const string home = "\e[H",
            clearLine = "\e[K",
            clearRest = "\e[J";
        while (true)
        {
            await using var text = new StringWriter();
            try
            {
                Write(await TakeAsync(client, entries, cancellation), text);
            }
            catch (Exception e) when (e is EngineUnreachableException or EngineClientException or CommandException)
            {
                await text.WriteLineAsync(Model.TerminalText.Printable(e.Message));
            }

            // Long lines are broken here, because the terminal would scroll if they did not fit.
            var rows = Terminal.SizeOf(StandardOutput) is { Rows: > 1 } size ? size.Rows - 1 : int.MaxValue;
            var lines = text.ToString()
                .TrimEnd()
                .Split('\n')
                .SelectMany(line => line.Chunk(StandardStreams.ColumnsOfProcess - 1).DefaultIfEmpty([]));
            await Console.Out.WriteAsync(
                home + string.Concat(lines.Take(rows).Select(line => $"{new string(line)}{clearLine}\n")) + clearRest
            );
            await Task.Delay(Interval, cli.Time, cancellation);
        }
    }

    /// <summary>The sockets of a lab reach each manager whatever the network does, so both sides of a partition show.</summary>
    private async Task<ConsensusPicture> TakeAsync(EngineClient client, int entries, CancellationToken cancellation)
    {
        var sockets = MissingDaemon.SocketsBeside(client.Endpoint.Text);
        var inLab = await Task.WhenAll(sockets.Select(socket => AskAsync(socket, entries, cancellation)));
        if (inLab.OfType<ConsensusState>().ToList() is [_, ..] answers)
        {
            return new ConsensusPicture(answers, entries);
        }

        using var limit = new CancellationTokenSource(ManagerLimit, cli.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            return new ConsensusPicture(await client.ConsensusOfManagersAsync(entries, linked.Token), entries);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new CommandException($"the manager has not answered within {ManagerLimit.TotalSeconds:0} s");
        }
    }

    private async Task<ConsensusState?> AskAsync(NodeSocket socket, int entries, CancellationToken cancellation)
    {
        using var node = new EngineClient(EngineEndpoint.Parse(socket.Paths.DockerHost));
        using var limit = new CancellationTokenSource(LabLimit, cli.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            return await node.ConsensusLogAsync(entries, linked.Token);
        }
        catch (Exception e) when (e is EngineUnreachableException or EngineClientException or OperationCanceledException)
        {
            // The node is a worker, or is locked, stopped or paused. If it is a voter, the others name it.
            cancellation.ThrowIfCancellationRequested();
            return null;
        }
    }
}
