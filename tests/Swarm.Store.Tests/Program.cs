using System.Globalization;
using Xunit.MicrosoftTestingPlatform;

namespace Swarm.Store.Tests;

/// <summary>Runs the tests, or a child that a test has started, or measurements.</summary>
internal static class Program
{
    internal static Task<int> Main(string[] arguments) =>
        arguments switch
        {
            [KilledChild.Command, var directory, var acknowledged] => KilledChild.RunAsync(
                directory,
                long.Parse(acknowledged, CultureInfo.InvariantCulture)
            ),
            [Histories.HistoryProcess.Command, .. var seeds] => Histories.HistoryProcess.MainAsync(seeds),
            ["figures"] => Figures.RunAsync(),
            _ => TestPlatformTestFramework.RunAsync(arguments, SelfRegisteredExtensions.AddSelfRegisteredExtensions),
        };
}
