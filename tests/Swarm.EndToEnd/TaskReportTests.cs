namespace Swarm.EndToEnd;

/// <summary>What the cluster stores about the doings of a task.</summary>
public sealed class TaskReportTests : TranscriptTest
{
    [Fact]
    public async Task Error_of_a_task_with_secrets_points_to_its_output_and_masks_that_of_its_health_check()
    {
        await ExpectAsync(
            "0 1 1 1",
            """
            echo 'Server=db;Password=hunter22;Database=shop' >pw
            cat >compose.yaml <<'END'
            x-box: &box {image: busybox, stop_signal: SIGKILL, deploy: {restart_policy: {condition: none}}}
            services:
              secret: {<<: *box, secrets: [pw], command: [cut, "-d;", -f2, /run/secrets/pw, /none]}
              sent: {<<: *box, volumes: ["./pw:/pw:ro"], command: cat /pw /none}
              sick:
                <<: *box
                secrets: [pw]
                command: sleep 99
                healthcheck: {test: 'echo denied $$(cut "-d;" -f2 /run/secrets/pw); false', interval: 1s, retries: 1}
            secrets: {pw: {file: pw}}
            END
            deploy; wait_for '[ $(swarm stack ps shop 2>&1 | tee errors | grep -cE "output, run|denied \*{3}") = 3 ]'
            (swarm service ls; swarm stack ps --no-trunc shop; swarm inspect $(swarm stack ps -q shop)) 2>&1 | grep -c hunter22
            grep -o 'swarm service logs [a-z_]*' errors | while read -r remedy; do $remedy 2>&1 | grep -c hunter22; done
            for n in m1 w1; do on $n inspect $(on $n ps -aq -f name=sick); done 2>&1 | grep -c -m1 hunter22
            """
        );
        const string waiting =
            "swarm service create --no-resolve-image --restart-condition none --secret pw busybox cat /run/secrets/pw /none";
        await ExpectAsync("0", $"swarm secret create pw pw >log; {waiting} 2>&1 | grep -c hunter22");
        await ExpectAsync("1", $"script -qec '{waiting}' log | grep -c hunter22");
    }

    [Fact]
    public Task Audit_trail_names_a_task_that_uses_the_socket() =>
        ExpectAsync(
            @".* task tool\.1\.\w+ +socket, pid \d+ +ok +POST /volumes/create name=made",
            """
            curl=$(command -v curl); mkdir root; cp -L --parents $curl $(ldd $curl | grep -o '/[^ ]*') root
            tar -C root -c . | swarm import - curl >log
            create --name tool --mode replicated-job --constraint node.role==manager \
                --mount type=bind,src=${DOCKER_HOST#unix://},dst=/api.sock,ro \
                curl $curl --unix-socket /api.sock -H Content-Type:application/json -d '{"Name":"made"}' http://localhost/volumes/create
            wait_for 'swarm audit | grep name=made'; cat seen
            """
        );
}
