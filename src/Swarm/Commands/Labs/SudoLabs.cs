using System.CommandLine;
using System.Globalization;
using Swarm.Api.Client;
using Swarm.Lab;
using Swarm.Lab.Members;
using Swarm.Lab.Nodes;
using Swarm.Lab.Processes;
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
    public static async Task<string?> AnswerAsync(LabContext context, ParseResult parsed, CancellationToken cancellation)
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

        var selected = sockets.Find(socket => socket.Paths.DockerHost == (context.Cli.NamedEngine(parsed) ?? context.DockerHost))
            ?? sockets[0];
        if (command != "use")
        {
            var typed = PassThroughArguments.CommandLineOf(parsed.CommandResult.Command);
            throw new LabException($"lab {selected.Lab} was created with sudo: run '{typed}' with sudo, too");
        }

        var lab = parsed.GetValue(context.Name) ?? selected.Lab;
        var target = parsed.GetValue<string?>("NODE") ?? lab;
        var named = sockets.FindAll(socket => IsNamed(socket, target, lab) && socket.IsListening());
        if (named.Count == 0)
        {
            throw new LabException($"'{target}' is not a running lab or node: see 'sudo swarm lab status'");
        }

        var answers = named.Select(socket =>
            NodeAnswer.AskAsync(socket.Node, socket.Paths, NodeAnswer.Glance, context.Cli.Time, cancellation)
        );
        var best = NodeAnswer.Best(await Task.WhenAll(answers));
        return "export DOCKER_HOST=" + (named.Find(socket => socket.Node == best?.Name) ?? named[0]).Paths.DockerHost;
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

    /// <summary>Returns whether this is a user's session, and root has a lab of this name, which may be stopped.</summary>
    public static bool IsOfRoot(string lab)
    {
        var root = LabHost.OfRoot(TimeProvider.System);
        var exists = Directory.Exists(root.LabRun(lab)) || Directory.Exists(root.LabData(lab));
        return UserSession.Current is not null && exists;
    }

    private static bool HasOwnLabs(LabContext context) =>
        context.Session is { } session && Swarm.Lab.Lab.Names(session.Host(context.Cli.Time)).Count > 0;

    private static bool IsNamed(NodeSocket socket, string target, string lab) =>
        target == socket.Lab || target == $"{socket.Lab}/{socket.Node}" || (target == socket.Node && socket.Lab == lab);
}
