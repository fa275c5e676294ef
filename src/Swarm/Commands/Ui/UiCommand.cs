using System.CommandLine;
using Swarm.Api.Wire;
using Swarm.Cli.OwnCommands;
using Swarm.Manager.Operations.Ui;

namespace Swarm.Commands.Ui;

/// <summary>`swarm ui`: the managers' web page.</summary>
internal static class UiCommand
{
    public static Command Build(CliContext cli)
    {
        var port = new Option<int?>("--port") { Description = "Port on every manager (default: 9443)" };
        var names = new Option<string[]?>("--name")
        {
            Description = "Additional host name or IP address for the TLS certificate",
            HelpName = "host",
        };
        var addresses = new Option<string[]?>("--address")
        {
            Description = "Listen only on this IP address, on the managers that have it (default: 0.0.0.0, for all)",
            HelpName = "ip",
        };
        var readOnly = new Option<bool>("--read-only") { Description = "Print a link without actions, shells and the values of variables" };
        var off = new Option<bool>("--off") { Description = "Stop serving the page, and end all sessions" };
        var command = new Command("ui", "Serve the web page on all managers, and print a link that logs in")
        {
            port,
            addresses,
            names,
            readOnly,
            off,
        };
        return cli.OnEngine(command, async (parsed, client, cancellation) =>
        {
            if (parsed.GetValue(off))
            {
                await client.DisableUiAsync(cancellation);
                return;
            }

            var spec = new UiSpec
            {
                Port = parsed.GetValue(port),
                Names = parsed.GetValue(names) is [_, ..] given ? given : null,
                Addresses = parsed.GetValue(addresses) is [_, ..] chosen ? chosen : null,
                ReadOnly = parsed.GetValue(readOnly),
            };
            var lab = await LabLink.FindAsync(cli, client, cancellation);
            var login = await client.EnableUiAsync(spec, cancellation);
            var urls = login.Urls;
            if (lab is not null && urls is [var inside, ..])
            {
                urls = [await LabLink.PublishAsync(lab, new Uri(inside).Port, cancellation)];
            }

            foreach (var url in urls)
            {
                await cli.Out.WriteLineAsync($"{url}#{login.Code}");
            }

            await cli.Error.WriteLineAsync(
                $"Open one link within {UiTokens.CodeLifetime.TotalMinutes} minutes. "
                    + "The browser warns unless it trusts the cluster's root, which `swarm ca` prints."
            );
        });
    }
}
