using System.Collections.Concurrent;
using Swarm.Cli.Output;
using Swarm.Contracts.Values;
using Swarm.Engine.Stats;

namespace Swarm.Cli.Containers;

/// <summary>`docker stats`: one stream of samples for each container, drawn twice a second.</summary>
internal static class StatsCommand
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    public static Command Create()
    {
        var flags = new FlagSet();
        var all = flags.Switch("all", 'a', "Show all containers, not only running ones");
        var format = flags.Text("format", null, "Format of the output: table, table TEMPLATE, json or TEMPLATE");
        var once = flags.Switch("no-stream", null, "Show one sample and end");
        var noTruncate = flags.Switch("no-trunc", null, "Do not shorten the output");
        return new Command("[CONTAINER...]", "Show the resources that containers use", flags, ArgumentCount.AtLeast(0), async call =>
        {
            var session = call.Session;
            var names = call.Arguments.Count > 0 ? call.Arguments : await NamesAsync(call, all.Value);
            var template = format.IsSet ? format.Value : session.Configuration.Text("statsFormat") ?? "";
            var list = new ListFormat<Sample>(
                Fields(noTruncate.Value),
                "{{.ID}}\t{{.Name}}\t{{.CPUPerc}}\t{{.MemUsage}}\t{{.MemPerc}}\t{{.NetIO}}\t{{.BlockIO}}\t{{.PIDs}}"
            );
            if (once.Value)
            {
                var samples = await Task.WhenAll(names.Select(name => OneAsync(call, name)));
                await list.WriteAsync(session, template, samples);
                return 0;
            }

            await FollowAsync(call, names, all.Value, list, template);
            return 0;
        });
    }

    private static async Task FollowAsync(Invocation call, IReadOnlyList<string> names, bool all, ListFormat<Sample> list, string template)
    {
        var session = call.Session;
        var latest = new ConcurrentDictionary<string, Sample>();
        var streams = names.Distinct().ToDictionary(name => name, name => WatchAsync(call, name, latest));
        while (true)
        {
            if (call.Arguments.Count == 0)
            {
                // Add containers started since the last update.
                foreach (var name in (await NamesAsync(call, all)).Where(name => !streams.ContainsKey(name)))
                {
                    streams[name] = WatchAsync(call, name, latest);
                }
            }

            foreach (var (name, stream) in streams.Where(one => one.Value.IsCompleted).ToList())
            {
                streams.Remove(name);
                latest.TryRemove(name, out _);
                await stream;
            }

            if (call.Arguments.Count > 0 && streams.Count == 0)
            {
                return;
            }

            var clear = session.Streams.IsTerminal ? "\e[H\e[J" : "";
            await session.RawOut.WriteAsync(clear);
            await list.WriteAsync(session, template, latest.OrderBy(one => one.Key, StringComparer.Ordinal).Select(one => one.Value));
            await session.FlushAsync();
            await Task.Delay(Interval, session.Time, call.Cancellation);
        }
    }

    private static async Task WatchAsync(Invocation call, string name, ConcurrentDictionary<string, Sample> latest)
    {
        latest[name] = new Sample(name, null);
        await foreach (var stats in call.Session.Engine.ContainerStatsAsync(name, follow: true, call.Cancellation))
        {
            latest[name] = new Sample(name, stats);
        }
    }

    private static async Task<Sample> OneAsync(Invocation call, string name) =>
        new(name, await call.Session.Engine.ContainerStatsAsync(name, follow: false, call.Cancellation).FirstOrDefaultAsync());

    private static async Task<IReadOnlyList<string>> NamesAsync(Invocation call, bool all) =>
        [.. (await call.Session.Engine.ContainersAsync(all, call.Cancellation)).Select(container => string.Concat(container.Id.Take(12)))];

    private static FieldList<Sample> Fields(bool isUntruncated) =>
        new()
        {
            { "Container", "CONTAINER", sample => sample.Container },
            { "Name", "NAME", sample => sample.Stats?.Name?.TrimStart('/') is { Length: > 0 } name ? name : "--" },
            { "ID", "CONTAINER ID", sample => isUntruncated ? sample.Id : Units.ShortId(sample.Id) },
            { "CPUPerc", "CPU %", sample => sample.IsEmpty ? "--" : $"{sample.Cpu:0.00}%" },
            {
                "MemUsage",
                "MEM USAGE / LIMIT",
                sample =>
                    sample.IsEmpty ? "-- / --" : $"{HumanUnits.BinarySize(sample.Memory)} / {HumanUnits.BinarySize(sample.MemoryLimit)}"
            },
            {
                "MemPerc",
                "MEM %",
                sample => sample.IsEmpty ? "--" : $"{(sample.MemoryLimit > 0 ? sample.Memory * 100.0 / sample.MemoryLimit : 0):0.00}%"
            },
            {
                "NetIO",
                "NET I/O",
                sample =>
                    sample.IsEmpty
                        ? "--"
                        : $"{HumanUnits.Size(sample.Network(net => net.RxBytes))} / {HumanUnits.Size(sample.Network(net => net.TxBytes))}"
            },
            {
                "BlockIO",
                "BLOCK I/O",
                sample => sample.IsEmpty ? "--" : $"{HumanUnits.Size(sample.Disk("read"))} / {HumanUnits.Size(sample.Disk("write"))}"
            },
            { "PIDs", "PIDS", sample => sample.IsEmpty ? "--" : $"{sample.Stats!.PidsStats.Current ?? 0}" },
        };

    /// <param name="Stats">The engine's sample; `null` until the first one arrives. That of a stopped container has only zeros.</param>
    private sealed record Sample(string Container, ContainerStats? Stats)
    {
        public bool IsEmpty => Stats is null;
        public string Id => Stats?.Id is { Length: > 0 } id ? id : Container;
        public ulong MemoryLimit => Stats?.MemoryStats.Limit ?? 0;

        /// <summary>Memory usage without the inactive page cache.</summary>
        public ulong Memory
        {
            get
            {
                var (usage, counters) = (Stats?.MemoryStats.Usage ?? 0, Stats?.MemoryStats.Stats ?? []);
                var cache = counters.GetValueOrDefault("total_inactive_file", counters.GetValueOrDefault("inactive_file"));
                return cache < usage ? usage - cache : usage;
            }
        }

        /// <summary>Percent of one CPU since the previous sample.</summary>
        public double Cpu
        {
            get
            {
                var (now, before) = (Stats!.CpuStats, Stats.PrecpuStats);
                var used = (double)now.CpuUsage.TotalUsage - before.CpuUsage.TotalUsage;
                var passed = (double)(now.SystemCpuUsage ?? 0) - (before.SystemCpuUsage ?? 0);
                return used > 0 && passed > 0 ? used / passed * Math.Max(now.OnlineCpus ?? 1, 1) * 100 : 0;
            }
        }

        public long Network(Func<NetworkStats, ulong> counter) => Stats?.Networks?.Values.Sum(network => (long)counter(network)) ?? 0;

        public long Disk(string operation) =>
            (Stats?.BlkioStats.IoServiceBytesRecursive ?? [])
                .Where(entry => entry.Op.Equals(operation, StringComparison.OrdinalIgnoreCase))
                .Sum(entry => (long)entry.Value);
    }
}
