namespace Swarm.EndToEnd.Hosts;

/// <summary>Runs labs in the shells and on the machines that users have.</summary>
public sealed class LabHostTests
{
    [Fact]
    public Task Umask_of_the_shell_does_not_reach_containers() =>
        FreshHost.ExpectAsync(
            """
            umask 077
            up
            swarm run --rm --user 101 --hostname box --volume /data busybox sh -c 'stat -c %a / /data; cat /etc/hostname'
            """,
            "755",
            "755",
            "box"
        );
}
