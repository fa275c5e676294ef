using System.Diagnostics;
using System.Globalization;
using Swarm.Linux;

namespace Swarm.Store.Tests;

/// <summary>Tests kill -9 with a separate process that appends entries and is killed at random moments.</summary>
public sealed class KillTests(ITestOutputHelper output)
{
    private const int Rounds = 12;

    // Guard: Repair in LogSegment (make it throw). This test does not cover syncs, because the page cache survives the
    // process.
    [Fact]
    public async Task Acknowledged_entries_survive_every_kill()
    {
        var directory = Directory.CreateTempSubdirectory("swarm-kill-").FullName;
        var random = new Random(7);
        long acknowledged = 0;
        try
        {
            for (var round = 0; round < Rounds; round++)
            {
                using var child = Start(directory, acknowledged);
                if (await child.StandardOutput.ReadLineAsync() is { } first)
                {
                    acknowledged = long.Parse(first, CultureInfo.InvariantCulture);
                    var killed = KillAsync(child, TimeSpan.FromMilliseconds(random.Next(0, 250)));
                    while (await child.StandardOutput.ReadLineAsync() is { } line)
                    {
                        // The last line may be truncated.
                        acknowledged =
                            long.TryParse(line, CultureInfo.InvariantCulture, out var index) && index > acknowledged ? index : acknowledged;
                    }

                    await killed;
                }

                await child.WaitForExitAsync();
                Assert.True(
                    child.ExitCode == 128 + Signal.Kill,
                    $"round {round}, acknowledged {acknowledged}: exit {child.ExitCode}: {await child.StandardError.ReadToEndAsync()}"
                );
            }

            output.WriteLine($"{acknowledged} entries acknowledged over {Rounds} kills");
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private static async Task KillAsync(Process child, TimeSpan after)
    {
        await Task.Delay(after);
        child.Kill();
    }

    private static Process Start(string directory, long acknowledged) =>
        Process.Start(
            new ProcessStartInfo(OwnAssembly.Host)
            {
                ArgumentList =
                {
                    OwnAssembly.Location,
                    KilledChild.Command,
                    directory,
                    acknowledged.ToString(CultureInfo.InvariantCulture),
                },
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
}
