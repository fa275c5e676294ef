using Swarm.Engine.Containers.Wire;

namespace Swarm.Cli.Containers;

internal static class PortCommand
{
    public static Command Create() =>
        new(
            "CONTAINER [PRIVATE_PORT[/PROTO]]",
            "Show the published ports of a container, or of one of its ports",
            new FlagSet(),
            ArgumentCount.Between(1, 2),
            RunAsync
        );

    private static async Task<int> RunAsync(Invocation call)
    {
        var container = await call.Session.Engine.ContainerAsync(call.Arguments[0], call.Cancellation);
        var ports = (container.NetworkSettings.Ports ?? [])
            .OrderBy(port => port.Key.Split('/')[0].Length)
            .ThenBy(port => port.Key, StringComparer.Ordinal)
            .ToList();
        if (call.Arguments.Count == 1)
        {
            var lines = ports.SelectMany(port => Hosts(port.Value).Select(host => $"{port.Key} -> {host}"));
            await WriteAsync(call, lines);
            return 0;
        }

        var wanted = call.Arguments[1].Contains('/') ? call.Arguments[1].ToLowerInvariant() : call.Arguments[1] + "/tcp";
        var hosts = ports.Where(port => port.Key == wanted).SelectMany(port => Hosts(port.Value)).ToList();
        if (hosts.Count == 0)
        {
            throw new CommandException($"Error: No public port '{call.Arguments[1]}' published for {call.Arguments[0]}");
        }

        await WriteAsync(call, hosts);
        return 0;
    }

    private static async Task WriteAsync(Invocation call, IEnumerable<string> lines)
    {
        foreach (var line in lines)
        {
            await call.Session.Out.WriteLineAsync(line);
        }
    }

    private static IEnumerable<string> Hosts(IReadOnlyList<PortBinding>? bindings) =>
        (bindings ?? []).Select(binding => $"{Address(binding.HostIp ?? "")}:{binding.HostPort}");

    private static string Address(string address) => address.Contains(':') ? $"[{address}]" : address;
}
