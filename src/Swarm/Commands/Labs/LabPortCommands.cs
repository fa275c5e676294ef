using System.CommandLine;
using System.Globalization;
using Swarm.Lab;
using Swarm.Lab.Network;

namespace Swarm.Commands.Labs;

/// <summary>`swarm lab publish` and `unpublish`: ports of a lab at this machine's loopback address.</summary>
internal static class LabPortCommands
{
    public static Command Publish(LabContext context)
    {
        var arguments = Arguments("[LAB] PORT[:LAB-PORT]", "Port of 127.0.0.1, and the port of the lab's nodes if it differs: 8080:80");
        return context.Local(
            new Command("publish", "Make ports of a lab reachable at 127.0.0.1") { arguments },
            async (parsed, cancellation) =>
            {
                var (lab, ports) = Open(context, parsed, parsed.GetRequiredValue(arguments));
                var published = ports.Select(PublishedPort.Parse).Distinct().ToList();
                await lab.PublishAsync(published, cancellation);
                foreach (var port in published)
                {
                    await context.Cli.Out.WriteLineAsync(Describe(port));
                }

                return 0;
            }
        );
    }

    public static Command Unpublish(LabContext context)
    {
        var arguments = Arguments("[LAB] PORT", "Port of 127.0.0.1");
        return context.Local(
            new Command("unpublish", "End the publishing of ports, and their connections") { arguments },
            async (parsed, cancellation) =>
            {
                var (lab, ports) = Open(context, parsed, parsed.GetRequiredValue(arguments));
                await lab.UnpublishAsync([.. ports.Select(text => PublishedPort.Parse(text).Port).Distinct()], cancellation);
                return 0;
            }
        );
    }

    /// <summary>Runs the process that forwards the connections to a port. Only the lab starts it.</summary>
    public static Command Forward(LabContext context)
    {
        var arguments = new Argument<string[]>("ARGUMENT") { Arity = new ArgumentArity(4, 4) };
        return context.Local(
            new Command("forward", "Forward the connections to a published port") { Hidden = true, Arguments = { arguments } },
            async (parsed, cancellation) =>
            {
                var values = parsed.GetRequiredValue(arguments);
                var host = new LabHost(values[0], values[1], context.Cli.Time);
                await new PortForwarder(host, values[2], PublishedPort.Parse(values[3])).RunAsync(cancellation);
                return 0;
            }
        );
    }

    public static string Describe(PublishedPort port) =>
        string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port.Port} -> port {port.Target} of the lab");

    private static Argument<string[]> Arguments(string name, string description) =>
        new(name) { Arity = ArgumentArity.OneOrMore, Description = description };

    /// <summary>The first argument is a lab if it starts with a letter, as all names of labs do.</summary>
    private static (Swarm.Lab.Lab Lab, IReadOnlyList<string> Ports) Open(LabContext context, ParseResult parsed, string[] arguments)
    {
        if (!char.IsAsciiLetter(arguments[0].FirstOrDefault()))
        {
            return (context.Open(parsed), arguments);
        }

        return arguments.Length > 1
            ? (context.OpenNamed(parsed, arguments[0]), arguments[1..])
            : throw new LabException($"specify a port after the lab: '{arguments[0]} 8080'");
    }
}
