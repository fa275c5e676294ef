using Swarm.Compose.Deployment;

namespace Swarm.Cli.Registries;

internal static class LogoutCommand
{
    public static Command Create() => new("[SERVER]", "Log out from a registry", new FlagSet(), ArgumentCount.Between(0, 1), async call =>
        {
            var (session, server) = (call.Session, LoginCommand.ServerOf(call.Arguments));
            if (session.Configuration.HelperFor(server) is { } helper)
            {
                await CredentialHelper.RunAsync(helper, "erase", server, call.Cancellation);
            }

            foreach (var key in DockerCredentials.KeysOf(server))
            {
                session.Configuration.SetCredentials(key, null);
            }

            await session.Out.WriteLineAsync($"Removing login credentials for {server}");
            return 0;
        });
}
