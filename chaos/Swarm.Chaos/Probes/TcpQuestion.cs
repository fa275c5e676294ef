using System.Globalization;
using System.Net.Sockets;
using Swarm.Chaos.Yaml;

namespace Swarm.Chaos.Probes;

/// <summary>Opens a connection and closes it.</summary>
internal sealed class TcpQuestion(Connect connect, string host, int port) : IQuestion
{
    public static List<ProbeSpec> Read(YamlMap map) => [.. map.TextsOrNull("tcp")!.Select(text => Read(map, text))];

    public async Task<string?> AskAsync(CancellationToken cancellation)
    {
        try
        {
            using var socket = await connect(host, port, cancellation);
            return null;
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            return e.Message;
        }
    }

    private static ProbeSpec Read(YamlMap map, string text)
    {
        if (
            text.Split(':') is not [{ Length: > 0 } name, var digits]
            || !ushort.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            || number == 0
        )
        {
            throw map.Wrong("tcp", "'tcp' must be a host and a port, such as cache:6379");
        }

        return ProbeLimits.Request.Read(map, $"tcp {name}:{number}") with
        {
            Tcp = (name, number),
        };
    }
}
