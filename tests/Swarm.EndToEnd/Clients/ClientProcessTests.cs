namespace Swarm.EndToEnd.Clients;

/// <summary>The client as a process: its standard streams, the files that it writes, and the programs that it starts.</summary>
public sealed class ClientProcessTests(BuildDaemon builder) : IClassFixture<BuildDaemon>, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("client-process-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Closed_input_is_empty() =>
        Assert.Equal("0", await RunAsync("$0 run --rm -i box busybox sh -c 'busybox head -c 1000 | busybox wc -c' <&-"));

    [Fact]
    public async Task Input_that_cannot_be_read_ends_with_a_message() =>
        Assert.StartsWith("read /dev/stdin: ", await RunAsync("$0 run --rm -i box busybox cat </ 2>&1"));

    [Fact]
    public async Task Next_program_does_not_read_a_file_again() =>
        Assert.Equal("2", await RunAsync("seq 2 >lines; { read first; $0 run --rm -i box busybox cat; cat; } <lines"));

    [Fact]
    public async Task Closed_outputs_discard() =>
        Assert.Equal("0 0 1", await RunAsync("$0 images >&-; a=$?; $0 lab --help >&-; b=$?; $0 rm nothing 2>&- >&-; echo $a $b $?"));

    [Fact]
    public async Task Root_of_a_container_is_copied_with_its_folders() =>
        Assert.Equal(
            "new/bin/busybox\nold/bin/busybox",
            await RunAsync("c=$($0 create box true); mkdir old; $0 cp $c:/ old && $0 cp $c:/ new && ls */bin/busybox; $0 rm $c >&-")
        );

    [Fact]
    public async Task Copy_is_written_through_a_link_and_a_followed_link_keeps_its_name() =>
        Assert.Equal(
            "one\nreal\nalias",
            await RunAsync(
                """
                c=$($0 create box true); echo one >file; ln -s file alias; : >real; ln -s real link; mkdir out
                $0 cp -L alias $c:/ && $0 cp $c:/alias link && cat real && readlink link
                $0 cp file $c:/ && $0 cp alias $c:/ && $0 cp -L $c:/alias out && ls out; $0 rm $c >&-
                """
            )
        );

    [Fact]
    public async Task Signal_reaches_a_plugin_only_as_the_end_of_its_socket()
    {
        var plugin = Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, "cli-plugins")).FullName, "docker-linger");
        await File.WriteAllTextAsync(
            plugin,
            """
            #!/usr/bin/env python3
            import os, signal, socket, sys
            if sys.argv[1] == "docker-cli-plugin-metadata":
                print('{"SchemaVersion": "0.1.0", "Vendor": "V"}')
                sys.exit()
            signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])
            client = socket.socket(socket.AF_UNIX)
            client.connect("\0" + os.environ["DOCKER_CLI_PLUGIN_SOCKET"][1:])
            os.kill(os.getppid(), signal.SIGINT)
            try:
                client.recv(1)
            except ConnectionResetError:
                pass
            print("signals:", len(signal.sigpending()))
            """
        );
        Assert.Equal("signals: 0", await RunAsync("chmod +x cli-plugins/*; env --default-signal=INT $0 linger"));
    }

    [Theory]
    [InlineData("-H ssh://Ann@Prod1 version", "-l Ann -- Prod1 ")]
    [InlineData("machine init --package ssh.deb Prod1", " -- Prod1 ")]
    public async Task Alias_reaches_ssh_with_its_capitals(string line, string words) =>
        Assert.Contains(
            words,
            await RunAsync(
                $"printf '#!/bin/sh\\necho \"$@\" >>words; exit 1' >ssh; chmod +x ssh; echo '!<arch>' >ssh.deb; "
                    + $"PATH=$PWD:$PATH $0 {line} >&-; cat words"
            )
        );

    /// <summary>Runs a script in which $0 is the client.</summary>
    private async Task<string> RunAsync(string script)
    {
        var result = await Shell.RunAsync(
            "sh",
            ["-c", $"cd {_folder}; {script}", LabFixture.Binary],
            ("DOCKER_HOST", builder.Daemon.Host),
            ("DOCKER_CONFIG", _folder)
        );
        Assert.True(result.ExitCode == 0, result.ToString());
        return result.Output;
    }
}
