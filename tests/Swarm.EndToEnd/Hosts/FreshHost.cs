namespace Swarm.EndToEnd.Hosts;

/// <summary>Runs a script as on a machine without labs and without a network. Its mounts and processes end with it.</summary>
internal static class FreshHost
{
    /// <summary>Scripts get `up`, which creates the lab $lab with one node, and `as_user`, which runs a command as nobody.</summary>
    private const string Setup = """
        cd "$folder"
        chmod 755 .
        mkdir -p -m 755 bin data home /var/lib/swarm
        chown nobody home
        echo nobody:700000:65536 > subids
        mount --bind subids /etc/subuid
        mount --bind subids /etc/subgid
        mount --bind "$(dirname "$binary")" bin
        mount --bind data /var/lib/swarm
        mount -t tmpfs -o mode=755 tmpfs /run
        PATH=$PWD/bin:$PATH:/usr/sbin:/sbin
        unset DOCKER_HOST SUDO_UID
        small="$lab --offline --managers 1 --workers 0"
        up() { eval "$(swarm lab up $small "$@")"; }
        as_user() { setpriv --reuid=nobody --regid=nogroup --clear-groups env -i HOME="$folder/home" PATH="$PATH" "$@"; }
        trap 'swarm lab down --all >&2' EXIT

        """;

    /// <param name="lines">A regular expression for each line of the output.</param>
    public static async Task ExpectAsync(string script, params string[] lines)
    {
        var folder = Directory.CreateTempSubdirectory("swarm-e2e-").FullName;
        try
        {
            var result = await Shell.RunAsync(
                "unshare",
                ["--pid", "--net", "--kill-child", "--mount-proc", "bash", "-ec", Setup + script],
                ("folder", folder),
                ("binary", LabFixture.Binary),
                ("lab", $"side-{Guid.NewGuid():N}"[..10])
            );
            var isExpected = System.Text.RegularExpressions.Regex.IsMatch(result.Output, $"^{string.Join('\n', lines)}$");
            Assert.True(result.ExitCode == 0 && isExpected, result.ToString());
        }
        finally
        {
            await Shell.RunAsync("rm", ["-rf", folder]);
        }
    }
}
