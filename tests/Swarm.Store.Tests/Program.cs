using System.Globalization;
using Xunit.MicrosoftTestingPlatform;

namespace Swarm.Store.Tests;

/// <summary>Runs the tests, or the child that a test kills, or measurements.</summary>
internal static class Program
{
    internal static Task<int> Main(string[] arguments) =>
        arguments switch
        {
            [KilledChild.Command, var directory, var acknowledged] => KilledChild.RunAsync(
                directory,
                long.Parse(acknowledged, CultureInfo.InvariantCulture)
            ),
            ["figures"] => Figures.RunAsync(),
            _ => TestPlatformTestFramework.RunAsync(arguments, SelfRegisteredExtensions.AddSelfRegisteredExtensions),
        };
}
