using System.Globalization;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Stacks;
using Swarm.Compose;
using Swarm.Compose.Conversion;
using Swarm.Compose.Loading;
using Swarm.Compose.Tree;

namespace Swarm.Chaos.Scenarios;

/// <summary>Reads the keys of a scenario that tests an application: its compose files, and what uses and judges it.</summary>
public static class StackReader
{
    private const double DefaultErrors = 0.01;
    private static readonly TimeSpan DefaultStart = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ShortestInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan DefaultGap = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Network requests are cheap and fast, but a lost first packet is repeated only after a second. A command starts a process
    /// in a container.
    /// </summary>
    private static readonly (TimeSpan Every, TimeSpan P99, TimeSpan Timeout) Request = (
        TimeSpan.FromMilliseconds(100),
        TimeSpan.FromSeconds(1.5),
        TimeSpan.FromSeconds(3)
    );
    private static readonly (TimeSpan Every, TimeSpan P99, TimeSpan Timeout) Process = (
        TimeSpan.FromSeconds(1),
        TimeSpan.FromSeconds(3),
        TimeSpan.FromSeconds(6)
    );

    /// <summary>Returns <c>null</c> if the scenario has no stack.</summary>
    /// <param name="folder">The folder of the scenario's file. Other paths are relative to it.</param>
    internal static StackSpec? Read(YamlMap map, string folder)
    {
        if (map.TextsOrNull("stack") is not { } files)
        {
            return null;
        }

        var content = Compose(map, [.. files.Select(file => Path.GetFullPath(file, folder))]);
        var calls = Calls(content, folder);
        var spec = new StackSpec
        {
            File = string.Join(", ", files),
            Content = content,
            Images = [.. (map.TextsOrNull("images") ?? []).Select(image => Path.GetFullPath(image, folder))],
            Setup = calls.Commands(map, "setup"),
            Probes = map.Has("probes") ? Probes(map, calls) : [],
            Stores = [.. map.AnyMaps("workloads").Where(StoreReader.IsForStore).Select(new StoreReader(calls).Read)],
            Invariants = [.. calls.Commands(map, "invariant"), .. calls.Commands(map, "invariants")],
            Start = map.Read("start", Units.Duration, Units.ADuration, DefaultStart),
        };
        if (spec.Probes.Count + spec.Stores.Count + spec.Invariants.Count == 0)
        {
            throw map.Wrong(
                "stack",
                "nothing to judge the stack by: add 'probes', such as [{ http: \"http://web/\" }], 'workloads' or an 'invariant'"
            );
        }

        return spec;
    }

    internal static CallReader Calls(Stack content, string folder) => new([.. content.Services.Select(service => service.Key)], folder);

    internal static IReadOnlyList<ProbeSpec> Probes(YamlMap map, CallReader calls) =>
        [.. map.Maps("probes").Select(probe => Probe(probe, calls))];

    /// <summary>Loads a compose file as a lab can run it.</summary>
    /// <exception cref="ComposeException">The file is invalid or does not exist.</exception>
    public static ComposeProject Compose(string file) => Merge([file]);

    /// <summary>Loads compose files, of which each overrides those before it.</summary>
    /// <exception cref="ComposeException">A file is invalid or does not exist.</exception>
    public static ComposeProject Merge(IReadOnlyList<string> files) =>
        LabContent.Adapt(
            ComposeLoader.Load(
                new ComposeOptions
                {
                    Files = files,
                    StackName = "app",
                    Variables = Environment.GetEnvironmentVariable,
                    WorkingFolder = Path.GetDirectoryName(files[0])!,
                }
            )
        );

    private static Stack Compose(YamlMap map, IReadOnlyList<string> files)
    {
        try
        {
            return StackConversion.ConvertWithBuilds(Merge(files));
        }
        catch (Exception e) when (e is ComposeException or IOException or UnauthorizedAccessException)
        {
            throw map.Wrong("stack", e.Message);
        }
    }

    private static ProbeSpec Probe(YamlMap map, CallReader calls)
    {
        var kinds = new[] { "http", "tcp", "command" }.Where(map.Has).ToList();
        if (kinds.Count != 1)
        {
            throw map.Wrong(null, "a probe has exactly one of 'http', 'tcp' and 'command'");
        }

        var addresses = kinds[0] == "command" ? [] : map.TextsOrNull(kinds[0])!;
        var command = kinds[0] == "command" ? calls.Command(map) : null;
        var defaults = command is null ? Request : Process;
        var p99 = map.Read("p99", Units.Duration, Units.ADuration, defaults.P99);
        var spec = new ProbeSpec
        {
            Name = command?.In is { } service ? $"{command} in {service}" : $"{command}",
            Command = command,
            Request = kinds[0] == "http" ? CallReader.Request(map) : HttpOptions.Get,
            Expect = kinds[0] == "tcp" ? null : map.TextOrNull("expect"),
            Every = map.Read("every", Units.Duration, Units.ADuration, defaults.Every),
            Errors = map.Read("errors", Units.Share, Units.AShare, DefaultErrors),
            LongestGap = map.Read("longest-gap", Units.Duration, Units.ADuration, DefaultGap),
            P99 = p99,
            Timeout = map.Read("timeout", Units.Positive, Units.APositive, p99 * 2 > defaults.Timeout ? p99 * 2 : defaults.Timeout),
        };
        if (spec.Every < ShortestInterval)
        {
            throw map.Wrong("every", "'every' must be at least 10ms");
        }

        var each = addresses.Select(address => kinds[0] == "http" ? WithHttp(map, spec, address) : WithTcp(map, spec, address)).ToList();
        map.End();
        return each switch
        {
            [] => spec,
            [var single] => single,
            _ => each[0] with { Name = string.Join(" or ", each.Select(one => one.Name)), AnyOf = each },
        };
    }

    private static ProbeSpec WithHttp(YamlMap map, ProbeSpec spec, string text)
    {
        var address = CallReader.Address(map, text);
        var method = spec.Request.Method == HttpOptions.Get.Method ? "" : spec.Request.Method + " ";
        return spec with { Name = $"http {method}{address.Authority}{address.PathAndQuery.TrimEnd('/')}", Http = address };
    }

    private static ProbeSpec WithTcp(YamlMap map, ProbeSpec spec, string text)
    {
        if (
            text.Split(':') is not [{ Length: > 0 } host, var number]
            || !ushort.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            || port == 0
        )
        {
            throw map.Wrong("tcp", "'tcp' must be a host and a port, such as cache:6379");
        }

        return spec with
        {
            Name = $"tcp {host}:{port}",
            Tcp = (host, port),
        };
    }
}
