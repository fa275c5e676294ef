namespace Swarm.EndToEnd;

/// <summary>
/// Runs labs as the user nobody. A mount namespace gives this user subordinate IDs, and a PID namespace ends the lab if a test
/// fails.
/// </summary>
public sealed class RootlessLabTests : IDisposable
{
    private const string Setup = """
        set -e
        cd "$1"
        mkdir bin home run
        chown nobody home run
        chmod 755 .
        printf '%s' "$3" > subids
        mount --bind subids /etc/subuid
        mount --bind subids /etc/subgid
        mount --bind "$(dirname "$2")" bin
        cd home
        exec setpriv --reuid=nobody --regid=nogroup --clear-groups \
            env -i HOME="$1/home" XDG_RUNTIME_DIR="$1/run" PATH="$1/bin:/usr/bin:/bin" bash -c "$4"
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-e2e-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Lab_builds_an_image_runs_a_service_and_leaves_no_process()
    {
        var result = await RunAsync(
            "nobody:700000:65536\n",
            """
            set -e
            eval "$(swarm lab up --offline --managers 1 --workers 1)"
            printf 'FROM busybox\nRUN mkdir /www && touch /www/old\nRUN rm -r /www && mkdir /www && echo hello > /www/index.html\n' |
                swarm build --quiet --tag page - >&2
            swarm run --rm --user 1000 page sh -c 'id -u; ls /www'
            swarm run --rm --privileged page readlink /dev/stdin
            swarm service create --detach --name web --publish 80:80 --constraint node.role==worker page httpd -f -h /www >&2
            ask() { until swarm run --rm --init --network host busybox timeout 2 wget -q -O - http://127.0.0.1/; do sleep 0.1; done; }
            ask
            swarm exec web true
            swarm lab squeeze w1 20% 2>&1 || true
            swarm lab kill w1
            swarm lab restart w1 >&2
            ask
            keeper=$(cut -d- -f1 .local/share/swarm/keeper)
            swarm lab down >&2
            while grep -qs keep /proc/$keeper/cmdline; do sleep 0.1; done
            ls -A .local/share/swarm/netns
            """
        );
        Assert.True(result.ExitCode == 0, result.ToString());
        Assert.Equal(
            "1000\nindex.html\n/proc/self/fd/0\nhello\nlimiting a node needs a lab with root: run the command with sudo\nhello",
            result.Output
        );
    }

    [Fact]
    public async Task User_without_subordinate_ids_is_referred_to_sudo()
    {
        var result = await RunAsync("", "swarm lab up --offline");
        Assert.NotEqual(0, result.ExitCode);
        Assert.Matches("^a lab without root needs .*/etc/subuid.*: run the command with sudo$", result.Error);
    }

    private Task<ShellResult> RunAsync(string subordinateIds, string script) =>
        Shell.RunAsync(
            "unshare",
            [
                "--pid",
                "--kill-child",
                "--mount-proc",
                "bash",
                "-c",
                Setup,
                "setup",
                _folder.FullName,
                LabFixture.Binary,
                subordinateIds,
                script,
            ]
        );
}
