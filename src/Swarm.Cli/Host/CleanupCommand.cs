using Swarm.Api.Wire;

namespace Swarm.Cli.Host;

/// <summary>`swarm system cleanup`.</summary>
internal static class CleanupCommand
{
    public static Command Create() =>
        new(
            "[on|off]",
            "Show or set whether nodes limit the logs and remove the old images of tasks",
            new FlagSet(),
            ArgumentCount.Between(0, 1),
            async call =>
            {
                if (call.Arguments is [var policy])
                {
                    await call.Session.Engine.SetCleanupPolicyAsync(new CleanupPolicy(policy), call.Cancellation);
                }

                await call.Session.Out.WriteLineAsync((await call.Session.Engine.CleanupPolicyAsync(call.Cancellation)).Policy);
                return 0;
            }
        );
}
