namespace Swarm.EndToEnd.Outside;

/// <summary>
/// Runs labs that pull images and reach the internet. The machine of these labs is a set of namespaces with its own network, engines
/// and labs, so nothing reaches a real server. Its PID namespace ends all processes if a test fails.
/// </summary>
public sealed class LabOutsideTests : IDisposable
{
    private const string Machine = """
        set -e
        cd "$1"
        chmod 755 .
        mkdir bin home run lib net
        mkdir -p /var/lib/swarm
        mount --bind lib /var/lib/swarm
        mount --bind "$(dirname "$2")" bin
        mount -t tmpfs tmpfs /run
        resolver=$(readlink -m /etc/resolv.conf)
        [ -e "$resolver" ] || install -D -m 644 /dev/null "$resolver"
        echo 'nameserver 127.0.0.53' > resolv.conf
        mount --bind resolv.conf "$resolver"
        ip link set lo up
        ip address add 198.51.100.1/32 dev lo
        python3 "$3" "$1/requests" > servers.log 2>&1

        echo nobody:700000:65536 > subids
        mount --bind subids /etc/subuid
        mount --bind subids /etc/subgid
        mount -t tmpfs tmpfs net
        mknod -m 666 net/tun c 10 200
        mount --bind net /dev/net
        chown "$4" home run resolv.conf
        cd home
        setpriv --reuid="$4" --regid="$(id -g "$4")" --clear-groups \
            env -i HOME="$1/home" XDG_RUNTIME_DIR="$1/run" PATH="$1/bin:/usr/bin:/bin:/usr/sbin:/sbin" bash -ec "$5"
        """;

    private const string Start = """
        trap 'swarm lab down --all >&2' EXIT
        page() { timeout 60 sh -c 'until curl -sf -m 5 http://127.0.0.1:8080/; do sleep 0.1; done'; }
        fails() { ! "$@" > output 2>&1 && cat output >&2 && grep -o -m 1 -e "$expected" output; }
        mkdir .docker
        echo '{"auths": {"127.0.0.1:5000": {"auth": "dXNlcjpzZWNyZXQ="}}}' > .docker/config.json

        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-e2e-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Nodes_of_an_ordinary_user_pull_each_blob_once_and_reach_the_internet()
    {
        var output = await RunAsync(
            "nobody",
            """
            eval "$(swarm lab up --managers 1 --workers 1 --publish 8080 --internet)"
            swarm service create --quiet --name web --mode global -p 8080:80 127.0.0.1:5000/page >&2
            page
            swarm lab kill w1 2>&1
            page
            swarm lab stop
            swarm lab start
            swarm lab load 127.0.0.1:5000/page
            swarm login --username user --password-stdin localhost:5000 <<< secret
            swarm run --rm localhost:5000/page /busybox wget -q -O - http://web.test/
            grep -c /blobs/ ../requests
            swarm lab down
            pgrep -c -f '[s]erve-images /|[s]lirp4netns --' || true
            """
        );
        Assert.Equal("page\nw1 is off\npage\n127.0.0.1:5000/page\nLogin Succeeded\noutside\n2\n0", output);
    }

    [Fact]
    public async Task Stack_is_built_and_the_internet_is_switched_without_undoing_a_partition()
    {
        var output = await RunAsync(
            "root",
            """
            mkdir web
            printf 'FROM 127.0.0.1:5000/page\nARG TEXT\nRUN ["/busybox", "sh", "-c", "echo $TEXT > index.html"]\n' > web/Dockerfile
            echo 'services: {web: {build: {context: web, args: [TEXT=built]}, ports: ["8080:80"], deploy: {mode: global}}}' > compose.yaml
            echo '{name: e2e-outside, managers: 1, workers: 1, publish: [8080], stacks: {shop: compose.yaml}}' > lab.yaml
            network() { ip -o address; ip route show table all; nft list ruleset; }
            network > before
            eval "$(swarm lab up --file lab.yaml)"
            page

            printf 'FROM busybox\nRUN wget -q http://web.test/\n' > Dockerfile
            expected='with --internet' fails swarm build .
            swarm run --detach --name client busybox sleep infinity >&2
            get() { swarm exec client timeout "${2:-30}" wget -q -O - "http://$1/"; }
            swarm lab internet on
            swarm build . >&2
            get web.test
            get 10.77.0.12:8080
            swarm lab partition w1 >&2
            get 10.77.0.12:8080 2 || echo cut
            swarm lab heal 2>&1
            expected='unreachable' fails get 10.77.255.2
            network | diff before -

            kill -KILL "$(pgrep -x slirp4netns)"
            timeout 60 sh -c 'until swarm lab status | grep "internet.*died"; do sleep 0.1; done'
            swarm lab internet on
            get 198.51.100.1
            swarm lab internet off
            expected='unreachable' fails get 198.51.100.1
            """
        );
        Assert.Equal(
            """
            built
            with --internet
            outside
            built
            cut
            ended partition: w1 / m1
            the network of lab e2e-outside has no faults
            unreachable
            internet: on (its process has died: run 'swarm lab internet on')
            outside
            unreachable
            """,
            output
        );
    }

    [Fact]
    public async Task Chaos_run_pulls_its_images_unless_it_is_offline()
    {
        var output = await RunAsync(
            "root",
            """
            echo 'services: {web: {image: "127.0.0.1:5000/page"}}' > compose.yaml
            cat > chaos.yaml <<END
            name: pull
            cluster: {managers: 1}
            duration: 1s
            stack: compose.yaml
            probes: [{http: "http://web/"}]
            faults: [{kind: slow, target: service web, delay: 1ms, at: 100ms, for: 500ms}]
            END
            expected='the lab is offline' fails swarm chaos run chaos.yaml --lab e2e-pull --offline
            swarm chaos run chaos.yaml --lab e2e-pull > report || true
            cat report >&2
            grep -o 'pulling .*' report
            grep -c 'name="http web' chaos-reports/pull-1/junit.xml

            echo 'services: {web: {build: {context: ., dockerfile_inline: "FROM 127.0.0.1:5000/page"}}}' > compose.yaml
            expected='cannot build .* its base image' fails swarm chaos run chaos.yaml --lab e2e-pull --offline

            eval "$(swarm lab up e2e-engine --managers 1 --workers 0)"
            swarm pull 127.0.0.1:5000/page >&2
            swarm chaos run chaos.yaml --lab e2e-pull --offline > report || true
            cat report >&2
            grep -o 'copying .*' report
            grep -c 'name="http web' chaos-reports/pull-1/junit.xml
            """
        );
        Assert.Matches(
            "^the lab is offline\npulling 127.0.0.1:5000/page\n1\ncannot build .* its base image\ncopying 127.0.0.1:5000/page:latest\n1$",
            output
        );
    }

    [Fact]
    public async Task Chaos_tests_of_an_ordinary_user_reach_this_machines_network_and_the_verdict_names_what_needs_root()
    {
        var output = await RunAsync(
            "nobody",
            """
            server='image: busybox, command: httpd -f -h /etc, stop_signal: SIGKILL, deploy: {restart_policy: {delay: 300ms}}'
            echo "services: {web: {$server, ports: ['8080:80']}, ads: {$server}}" > compose.yaml
            echo 'search corp.test' >> /etc/resolv.conf
            reach='curl --fail-early -fsSm 5 http://127.0.0.1:8080/hosts http://127.0.0.1/ http://198.51.100.1/ http://wiki.corp.test/'
            reach="$reach && ! getent ahostsv4 web.corp.test."
            swarm chaos test compose.yaml --offline --only 1 -- "$reach" > report || true
            cat report >&2
            grep -o 'a pause of web (it needs root)' report
            grep -o 'after: passed' report | uniq
            """
        );
        Assert.Equal("a pause of web (it needs root)\nafter: passed", output);
    }

    private async Task<string> RunAsync(string user, string script)
    {
        var servers = Path.Combine(AppContext.BaseDirectory, "Outside", "servers.py");
        string[] namespaces = ["--net", "--pid", "--kill-child", "--mount-proc"];
        var result = await Shell.RunAsync(
            "unshare",
            [.. namespaces, "bash", "-c", Machine, "machine", _folder.FullName, LabFixture.Binary, servers, user, Start + script]
        );
        Assert.True(result.ExitCode == 0, result.ToString());
        return result.Output;
    }
}
