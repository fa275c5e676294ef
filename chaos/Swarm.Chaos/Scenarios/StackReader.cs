using System.Globalization;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Stacks;
using Swarm.Compose;
using Swarm.Compose.Conversion;
using Swarm.Compose.Loading;
using Swarm.Compose.Tree;

namespace Swarm.Chaos.Scenarios;

/// <summary>Reads the keys of a scenario that tests an application: its compose file, its probes and its invariant.</summary>
public static class StackReader
{
    private const int MaxPort = 65_535;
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
        if (map.TextOrNull("stack") is not { } file)
        {
            return null;
        }

        var content = Compose(map, Path.GetFullPath(file, folder));
        var services = content.Services.Select(s => s.Key).ToList();
        var spec = new StackSpec
        {
            File = file,
            Content = content,
            Images = [.. (map.TextsOrNull("images") ?? []).Select(image => Path.GetFullPath(image, folder))],
            Probes = map.Has("probes") ? Probes(map, services, folder) : [],
            Invariant = map.MapOrNull("invariant") is { } invariant ? Ended(invariant, Command(invariant, services, folder)) : null,
            Start = map.Read("start", Units.Duration, Units.ADuration, DefaultStart),
        };
        return spec.Probes.Count > 0 || spec.Invariant is not null
            ? spec
            : throw map.Wrong(
                "stack",
                "nothing to judge the stack by: add 'probes', such as [{ http: \"http://web/\" }], or an 'invariant'"
            );
    }

    internal static IReadOnlyList<ProbeSpec> Probes(YamlMap map, IReadOnlyList<string> services, string folder) =>
        [.. map.Maps("probes").Select(probe => Probe(probe, services, folder))];

    /// <summary>Loads a compose file as a lab can run it.</summary>
    /// <exception cref="ComposeException">The file is invalid or does not exist.</exception>
    public static ComposeProject Compose(string file) =>
        LabContent.Adapt(
            ComposeLoader.Load(
                new ComposeOptions
                {
                    Files = [file],
                    StackName = "app",
                    Variables = Environment.GetEnvironmentVariable,
                    WorkingFolder = Path.GetDirectoryName(file)!,
                }
            )
        );

    private static Stack Compose(YamlMap map, string file)
    {
        try
        {
            return StackConversion.ConvertWithBuilds(Compose(file));
        }
        catch (Exception e) when (e is ComposeException or IOException or UnauthorizedAccessException)
        {
            throw map.Wrong("stack", e.Message);
        }
    }

    private static ProbeSpec Probe(YamlMap map, IReadOnlyList<string> services, string folder)
    {
        var kinds = new[] { "http", "tcp", "command" }.Where(map.Has).ToList();
        if (kinds.Count != 1)
        {
            throw map.Wrong(null, "a probe has exactly one of 'http', 'tcp' and 'command'");
        }

        var http = kinds[0] == "http" ? Address(map) : null;
        var tcp = kinds[0] == "tcp" ? Endpoint(map) : ((string, int)?)null;
        var command = kinds[0] == "command" ? Command(map, services, folder) : null;
        var defaults = command is null ? Request : Process;
        var p99 = map.Read("p99", Units.Duration, Units.ADuration, defaults.P99);
        var spec = new ProbeSpec
        {
            Name =
                http is not null ? $"http {http.Authority}{http.PathAndQuery.TrimEnd('/')}"
                : tcp is var (host, port) ? string.Create(CultureInfo.InvariantCulture, $"tcp {host}:{port}")
                : $"{command}{(command!.In is null ? "" : " in " + command.In)}",
            Http = http,
            Tcp = tcp,
            Command = command,
            Every = map.Read("every", Units.Duration, Units.ADuration, defaults.Every),
            Errors = map.Read("errors", Units.Share, Units.AShare, DefaultErrors),
            LongestGap = map.Read("longest-gap", Units.Duration, Units.ADuration, DefaultGap),
            P99 = p99,
            Timeout = p99 * 2 > defaults.Timeout ? p99 * 2 : defaults.Timeout,
        };
        return spec.Every < ShortestInterval ? throw map.Wrong("every", "'every' must be at least 10ms") : Ended(map, spec);
    }

    private static Uri Address(YamlMap map) =>
        Uri.TryCreate(map.Text("http"), UriKind.Absolute, out var address) && address.Scheme == Uri.UriSchemeHttp
            ? address
            : throw map.Wrong("http", "'http' must be an address such as http://web/health (https is not supported)");

    private static (string Host, int Port) Endpoint(YamlMap map) =>
        map.Text("tcp").Split(':') is [{ Length: > 0 } host, var text]
        && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port)
        && port is > 0 and <= MaxPort
            ? (host, port)
            : throw map.Wrong("tcp", "'tcp' must be a host and a port, such as cache:6379");

    private static CommandSpec Command(YamlMap map, IReadOnlyList<string> services, string folder)
    {
        var arguments = map.TextsOrNull("command") ?? throw map.Wrong(null, "'command' is missing");
        var service = map.TextOrNull("in");
        if (service is not null && !services.Contains(service))
        {
            throw map.Wrong("in", $"the stack has no service '{service}': use one of {string.Join(", ", services)}");
        }

        return CommandSpec.Parse(arguments, service, folder);
    }

    private static T Ended<T>(YamlMap map, T value)
    {
        map.End();
        return value;
    }
}
