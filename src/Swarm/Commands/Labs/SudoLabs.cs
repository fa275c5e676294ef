using System.CommandLine;
using System.Globalization;
using Swarm.Api.Client;
using Swarm.Lab;
using Swarm.Lab.Nodes;
using Swarm.Linux;

namespace Swarm.Commands.Labs;

/// <summary>Lets users work with the labs that they created through sudo, which drops DOCKER_HOST.</summary>
internal static class SudoLabs
{
    /// <summary>The user who ran this command through sudo, or null. In a user namespace, the ID would mean someone else.</summary>
    public static uint? Caller
    {
        get
        {
            var isSet = uint.TryParse(Environment.GetEnvironmentVariable("SUDO_UID"), CultureInfo.InvariantCulture, out var user);
            return isSet && user != 0 && !OwnUserNamespace.IsNested ? user : null;
        }
    }

    /// <summary>Answers a command without root that is meant for such a lab. Returns null if it is for the user's own labs.</summary>
    /// <exception cref="LabException">The command needs root, or the node does not run.</exception>
    public static string? Answer(LabContext context, ParseResult parsed)
    {
        var command = parsed.CommandResult.Command.Name;
        if (context.IsRoot || command is "up" or "demo" || HasOwnLabs(context))
        {
            return null;
        }

        var sockets = NodeSocket.Usable(context.Host);
        if (sockets.Count == 0)
        {
            return null;
        }

        var selected = sockets.Find(socket => socket.Paths.DockerHost == context.DockerHost) ?? sockets[0];
        if (command != "use")
        {
            throw new LabException($"lab {selected.Lab} was created with sudo: run 'swarm lab {command}' with sudo, too");
        }

        var lab = parsed.GetValue(context.Name) ?? selected.Lab;
        var target = parsed.GetValue<string?>("NODE") ?? lab;
        var chosen = sockets.Find(socket => IsNamed(socket, target, lab) && socket.IsListening())
            ?? throw new LabException($"'{target}' is not a running lab or node: see 'sudo swarm lab status'");
        return "export DOCKER_HOST=" + chosen.Paths.DockerHost;
    }

    /// <summary>Returns advice for a command under sudo that looked for this machine's own daemon while a lab runs, or null.</summary>
    public static string? Advice(LabHost host, string endpoint)
    {
        if (Caller is null || endpoint != EngineEndpoint.Default || NodeSocket.Usable(host) is not [var first, ..])
        {
            return null;
        }

        return $"For lab {first.Lab}, run eval \"$(swarm lab use)\" and then this command, both without sudo, which drops DOCKER_HOST.";
    }

    private static bool HasOwnLabs(LabContext context) =>
        context.Session is { } session && Swarm.Lab.Lab.Names(session.Host(context.Cli.Time)).Count > 0;

    private static bool IsNamed(NodeSocket socket, string target, string lab) =>
        target == socket.Lab || target == $"{socket.Lab}/{socket.Node}" || (target == socket.Node && socket.Lab == lab);
}
