using System.Globalization;

namespace Swarm.EndToEnd;

[Trait(Needs.Name, Needs.Native)]
public sealed class ShimStartTests
{
    /// <summary>The linker would not notice that .NET has renamed the functions that Swarm.Shim.csproj replaces.</summary>
    [Fact]
    public async Task Shim_does_not_read_the_mount_table()
    {
        // A shell's count of read bytes includes the children that it has waited for.
        const string script = """
            for _ in {1..32}; do mount -t tmpfs "$(printf %04000d 0)" /mnt; done
            wc -c </proc/self/mountinfo
            sh -ec '"$0" </dev/null; cat /proc/$$/io' "$SHIM" | sed -n 's/^rchar: //p'
            """;

        var result = await Shell.RunAsync(
            "unshare",
            ["--map-root-user", "--mount", "bash", "-eo", "pipefail", "-c", script],
            ("SHIM", Path.Combine(Path.GetDirectoryName(LabFixture.Binary)!, "swarm-shim"))
        );

        Assert.True(result.ExitCode == 0, result.ToString());
        var bytes = result.Output.Split('\n').Select(line => int.Parse(line, CultureInfo.InvariantCulture)).ToList();
        Assert.InRange(bytes[1], 1, bytes[0] - 1);
    }
}
