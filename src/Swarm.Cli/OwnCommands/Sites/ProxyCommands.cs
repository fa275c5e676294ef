using System.CommandLine;
using System.Net;
using Swarm.Api.Wire;
using Swarm.Linux;
using Command = System.CommandLine.Command;

namespace Swarm.Cli.OwnCommands.Sites;

/// <summary>`swarm proxy`: the HTTP proxy and its certificates.</summary>
public static class ProxyCommands
{
    private const string Off = "off";

    /// <summary>Names for the directories of Let's Encrypt, and for none.</summary>
    private static readonly Dictionary<string, string> Directories = new()
    {
        ["letsencrypt"] = Model.ClusterProxy.LetsEncrypt,
        ["letsencrypt-staging"] = "https://acme-staging-v02.api.letsencrypt.org/directory",
        [Off] = "",
    };

    public static Command Build(CliContext cli) =>
        new("proxy", "Manage the HTTP proxy and its certificates") { List(cli), Update(cli), Renew(cli) };

    private static Command List(CliContext cli)
    {
        var format = TextTable.FormatOption();
        return cli.OnEngine(
            new Command("ls", "List the addresses of all sites, with their certificates, and the floating addresses") { format },
            async (parsed, client, cancellation) =>
            {
                var info = await client.ProxyAsync(cancellation);
                var addresses = info.Addresses;
                var hasPrivate = addresses.Any(address => address.Allowed is not null || address.Users is not null);
                var isUsual = TextTable.IsUsual(parsed.GetValue(format));
                var columns = SiteColumns.At(cli.Time.GetUtcNow())[hasPrivate || !isUsual ? .. : ..^1];
                var table = new TextTable([.. columns.Select(column => column.Name.ToUpperInvariant())]);
                foreach (var address in addresses)
                {
                    table.Add([.. columns.Select(column => column.Text(address))]);
                }

                table.Write(cli.Out, parsed.GetValue(format));
                foreach (var problem in SiteColumns.ProblemsOf(addresses))
                {
                    await cli.Error.WriteLineAsync(problem);
                }

                if (info.Floating is { Count: > 0 } floating)
                {
                    Write(cli, isUsual ? cli.Out : cli.Error, floating);
                }
            }
        );
    }

    private static void Write(CliContext cli, TextWriter output, IReadOnlyList<ProxyFloatingAddress> addresses)
    {
        var table = new TextTable("FLOATING ADDRESS", "NODE", "STANDBY NODES");
        foreach (var address in addresses)
        {
            table.Add(address.Address, string.Join(", ", address.Holders.DefaultIfEmpty("none")), $"{address.Standbys.Count}");
        }

        output.WriteLine();
        table.Write(output);
        foreach (var address in addresses.Where(address => address.Problem.Length > 0))
        {
            cli.Error.WriteLine(address.Problem);
        }
    }

    private static Command Update(CliContext cli)
    {
        var http = new Option<int?>("--http-port") { Description = "Port for HTTP on every node (default: 80)", HelpName = "port" };
        var https = new Option<int?>("--https-port") { Description = "Port for HTTPS on every node (default: 443)", HelpName = "port" };
        var acme = new Option<string?>("--acme")
        {
            Description = $"CA for certificates: {string.Join(", ", Directories.Keys)}, or the URL of an ACME directory",
            HelpName = "ca",
        };
        var email = new Option<string?>("--acme-email") { Description = "Contact of the account at the CA", HelpName = "address" };
        var roots = new Option<string?>("--acme-roots")
        {
            Description = "PEM file with the roots that sign the ACME server's own certificate",
            HelpName = "file",
        };
        var eabId = new Option<string?>("--acme-eab-id")
        {
            Description = "Id of the external account binding, if the CA requires one; empty to remove it",
            HelpName = "id",
        };
        var eabKey = new Option<string?>("--acme-eab-key-file")
        {
            Description = "File with the HMAC key of that binding",
            HelpName = "file",
        };
        var add = new Option<string[]>("--floating-address")
        {
            Description = "Add an unused IP address of the nodes' subnet, which one live node then holds",
            HelpName = "ip",
        };
        var remove = new Option<string[]>("--floating-address-rm") { Description = "Remove a floating address", HelpName = "ip" };
        var trust = new Option<string[]>("--trusted-proxy")
        {
            Description = "Add a load balancer whose X-Forwarded headers or PROXY protocol name the client",
            HelpName = "ip|cidr",
        };
        var distrust = new Option<string[]>("--trusted-proxy-rm") { Description = "Remove a trusted load balancer", HelpName = "ip|cidr" };
        var command = new Command("update", "Change the given settings, and print all")
        {
            http,
            https,
            acme,
            email,
            roots,
            eabId,
            eabKey,
            add,
            remove,
            trust,
            distrust,
        };
        return cli.OnEngine(command, async (parsed, client, cancellation) =>
        {
            if (string.IsNullOrEmpty(parsed.GetValue(eabId)) != (parsed.GetValue(eabKey) is null))
            {
                throw new CommandException("--acme-eab-id and --acme-eab-key-file are needed together", CliContext.UsageError);
            }

            var current = (await client.ProxyAsync(cancellation)).Spec;
            var directory = parsed.GetValue(acme) is { } name ? Directories.GetValueOrDefault(name, name) : current.AcmeDirectory;
            var spec = new ProxySpec
            {
                HttpPort = parsed.GetValue(http) ?? current.HttpPort,
                HttpsPort = parsed.GetValue(https) ?? current.HttpsPort,
                AcmeDirectory = directory,
                AcmeEmail = parsed.GetValue(email) ?? current.AcmeEmail,

                // The roots of one CA would not let the leader reach another.
                AcmeRoots =
                    parsed.GetValue(roots) is { } file ? TextFile.Read(file)
                    : directory == current.AcmeDirectory ? current.AcmeRoots
                    : "",
                AcmeEabId = parsed.GetValue(eabId) ?? (directory == current.AcmeDirectory ? current.AcmeEabId : ""),
                AcmeEabKey = parsed.GetValue(eabKey) is { } keyFile ? TextFile.Read(keyFile).Trim() : parsed.GetValue(eabId),
                FloatingAddresses = Change(
                    "floating address",
                    current.FloatingAddresses ?? [],
                    parsed.GetValue(add) ?? [],
                    parsed.GetValue(remove) ?? [],
                    text => IPAddress.TryParse(text, out var address) ? $"{address}" : null
                ),
                TrustedProxies = Change(
                    "trusted proxy",
                    current.TrustedProxies ?? [],
                    parsed.GetValue(trust) ?? [],
                    parsed.GetValue(distrust) ?? [],
                    Model.NetworkText.TryRead
                ),
            };
            if (spec != current with { FloatingAddresses = null, TrustedProxies = null })
            {
                await client.UpdateProxyAsync(spec, cancellation);
            }

            await cli.Out.WriteLineAsync($"HTTP port:  {spec.HttpPort}\nHTTPS port: {spec.HttpsPort}");
            await cli.Out.WriteLineAsync($"ACME:       {(directory.Length > 0 ? directory : Off)}");
            await cli.Out.WriteLineAsync($"Contact:    {(spec.AcmeEmail.Length > 0 ? spec.AcmeEmail : "none")}");
            if (spec.AcmeEabId is { Length: > 0 })
            {
                await cli.Out.WriteLineAsync($"Binding:    {spec.AcmeEabId}");
            }

            var floating = spec.FloatingAddresses ?? current.FloatingAddresses ?? [];
            await cli.Out.WriteLineAsync($"Floating:   {string.Join(", ", floating.DefaultIfEmpty("none"))}");
            if ((spec.TrustedProxies ?? current.TrustedProxies) is { Count: > 0 } trusted)
            {
                await cli.Out.WriteLineAsync($"Trusted:    {string.Join(", ", trusted.Select(Model.NetworkText.TryRead).Distinct())}");
            }
        });
    }

    /// <summary>Returns the new content of a list, or <c>null</c> to keep it.</summary>
    /// <param name="stored">Returns an item as the engine lists it, or <c>null</c> if it is invalid.</param>
    private static List<string>? Change(
        string item,
        IReadOnlyList<string> current,
        string[] added,
        string[] removed,
        Func<string, string?> stored
    )
    {
        if (added.Length + removed.Length == 0)
        {
            return null;
        }

        var unwanted = removed.Select(text => stored(text) ?? text).ToList();
        if (unwanted.Except(current).FirstOrDefault() is { } unknown)
        {
            throw new CommandException($"{unknown} is no {item} of this cluster");
        }

        return [.. current.Except(unwanted).Union(added)];
    }

    private static Command Renew(CliContext cli)
    {
        var hosts = new Argument<string[]>("HOST") { Arity = ArgumentArity.OneOrMore };
        return cli.OnEngine(new Command("renew", "Request new certificates now") { hosts }, (parsed, client, cancellation) =>
            cli.ForEachAsync(parsed.GetRequiredValue(hosts), async host =>
            {
                await client.RenewCertificateAsync(host, cancellation);
                await cli.Out.WriteLineAsync(host);
            })
        );
    }
}
