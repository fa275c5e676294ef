using Swarm.Api.Wire;

namespace Swarm.Cli.Networks;

/// <summary>`swarm network encryption`.</summary>
internal static class EncryptionCommand
{
    public static Command Create() =>
        new(
            "[auto|on|off]",
            "Show or set whether all traffic between the nodes is encrypted",
            new FlagSet(),
            ArgumentCount.Between(0, 1),
            async call =>
            {
                if (call.Arguments is [var policy])
                {
                    await call.Session.Engine.SetEncryptionAsync(new EncryptionSetting(policy), call.Cancellation);
                }

                var setting = await call.Session.Engine.EncryptionAsync(call.Cancellation);
                await call.Session.Out.WriteLineAsync($"{setting.Policy}: {setting.State}");
                return 0;
            }
        );
}
