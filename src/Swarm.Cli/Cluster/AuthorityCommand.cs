using Swarm.Api.Wire;

namespace Swarm.Cli.Cluster;

/// <summary>`docker swarm ca`: the root certificate of the cluster, and its replacement.</summary>
internal static class AuthorityCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    public static Command Create()
    {
        var flags = new FlagSet();
        var certificate = flags.Text("ca-cert", null, "PEM file of the root certificate to use", type: "pem-file");
        var key = flags.Text("ca-key", null, "PEM file of the root certificate's key", type: "pem-file");
        var expiry = flags.Duration("cert-expiry", null, "Lifetime of the nodes' certificates", "2160h0m0s");
        var detach = flags.Switch("detach", 'd', "Do not wait until all nodes have new certificates");
        var external = flags.List("external-ca", null, "Signing endpoints, as protocol=cfssl,url=URL", "external-ca", text =>
            ClusterFlags.Authority(text)
        );
        var quiet = flags.Switch("quiet", 'q', "Do not show the progress");
        var rotate = flags.Switch("rotate", null, "Replace the root certificate, by a new one if none is given");
        return new Command("", "Show or replace the root certificate", flags, ArgumentCount.None, async call =>
        {
            var (session, engine) = (call.Session, call.Session.Engine);
            var cluster = await engine.InspectSwarmAsync(call.Cancellation);
            if (!rotate.Value)
            {
                if (new Flag[] { certificate, key, expiry, external }.FirstOrDefault(flag => flag.IsSet) is { } needless)
                {
                    throw new CommandException($"`--{needless.Name}` flag requires the `--rotate` flag to update the CA");
                }

                await session.Out.WriteLineAsync((cluster.TLSInfo?.TrustRoot ?? "No CA information available").TrimEnd());
                return 0;
            }

            if (external.IsSet && !certificate.IsSet)
            {
                throw new CommandException(
                    "rotating to an external CA requires the `--ca-cert` flag to specify the external CA's cert - "
                        + "to add an external CA with the current root CA certificate, use the `update` command instead"
                );
            }

            if (certificate.IsSet && !external.IsSet && !key.IsSet)
            {
                throw new CommandException(
                    "the --ca-cert flag requires that a --ca-key flag and/or --external-ca flag be provided as well"
                );
            }

            var config = (ClusterFlags.ApplyTo(cluster.Spec!.CAConfig, expiry, external) ?? new CAConfig()) with
            {
                SigningCACert = certificate.IsSet ? await File.ReadAllTextAsync(certificate.Value, call.Cancellation) : null,
                SigningCAKey = key.IsSet ? await File.ReadAllTextAsync(key.Value, call.Cancellation) : null,
                ForceRotate = (cluster.Spec.CAConfig?.ForceRotate ?? 0) + 1,
            };
            await engine.UpdateSwarmAsync(cluster.Version!.Index, cluster.Spec with { CAConfig = config }, call.Cancellation);
            if (!detach.Value)
            {
                await WaitAsync(call, quiet.Value);
            }

            return 0;
        });
    }

    private static async Task WaitAsync(Invocation call, bool isQuiet)
    {
        var (session, engine, printed) = (call.Session, call.Session.Engine, "");
        while (true)
        {
            var cluster = await Polling.AskAsync(session, () => engine.InspectSwarmAsync(call.Cancellation), call.Cancellation);
            var nodes = await Polling.AskAsync(session, () => engine.NodesAsync(call.Cancellation), call.Cancellation);
            var renewed = nodes.Count(node => HasIssuer(node, cluster.TLSInfo!));
            var trusting = nodes.Count(node => node.Description?.TLSInfo?.TrustRoot == cluster.TLSInfo!.TrustRoot);
            var line =
                $"rotated TLS certificates: {renewed}/{nodes.Count} nodes; "
                + $"rotated CA certificates: {(cluster.RootRotationInProgress ? 0 : trusting)}/{nodes.Count} nodes";
            if (line != printed && !isQuiet)
            {
                await session.Error.WriteLineAsync(line);
            }

            printed = line;
            if (!cluster.RootRotationInProgress && renewed == nodes.Count && trusting == nodes.Count)
            {
                await session.Out.WriteLineAsync(cluster.TLSInfo!.TrustRoot!.TrimEnd());
                return;
            }

            await Task.Delay(PollInterval, session.Time, call.Cancellation);
        }
    }

    private static bool HasIssuer(Node node, TLSInfo wanted) =>
        node.Description?.TLSInfo is { CertIssuerPublicKey: { } key, CertIssuerSubject: { } subject }
        && key.AsSpan().SequenceEqual(wanted.CertIssuerPublicKey)
        && subject.AsSpan().SequenceEqual(wanted.CertIssuerSubject);
}
