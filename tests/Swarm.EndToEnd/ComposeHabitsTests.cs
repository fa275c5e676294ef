namespace Swarm.EndToEnd;

/// <summary>What users of Compose take for granted.</summary>
public sealed class ComposeHabitsTests : TranscriptTest
{
    [Fact]
    public async Task Dotted_names_resolve_braces_arrive_and_no_prune_takes_the_data_of_a_removed_project()
    {
        await ExpectAsync(
            "Hello {{ name }}",
            """
            cat >compose.yaml <<'END'
            services:
              xmpp.meet:
                image: busybox
                command: httpd -f -h /data
                stop_signal: SIGKILL
                environment: {TEXT: "Hello {{ name }}"}
                networks: [meet.jitsi]
                volumes: ["./data:/data"]
            networks: {meet.jitsi: }
            END
            deploy; wait_for 'swarm exec shop_xmpp-meet sh -c "echo \$TEXT >/data/f; wget -qO- xmpp.meet/f"'; cat seen
            """
        );
        await ExpectAsync(
            "Hello {{ name }}",
            """
            swarm stack rm shop >log; wait_for '[ -z "$(swarm ps -aq; on w1 ps -aq; swarm network ls -q -f name=shop)" ]'
            swarm volume prune -af >log; on w1 volume prune -af >log
            deploy; wait_for 'swarm exec shop_xmpp-meet true'; swarm exec shop_xmpp-meet cat /data/f
            """
        );
    }

    [Fact]
    public async Task A_named_image_that_a_restore_lacks_is_built_again()
    {
        const string deploy = "deploy --resolve-image always; wait_for 'swarm exec shop_app cat /mark'; cat seen";
        await ExpectAsync(
            "built",
            $$$"""
            printf 'FROM busybox\nRUN echo built >/mark' >Dockerfile
            echo 'services: {app: {image: registry.invalid/app, build: ., command: sleep 999, stop_signal: SIGKILL}}' >compose.yaml
            {{{deploy}}}; swarm backup ./state >log 2>&1 || cat log
            """
        );
        await Nodes.UpAsync(managers: 1, workers: 1);
        await ExpectAsync("built", $"swarm restore state >log 2>&1 || cat log; {deploy}");
    }
}
