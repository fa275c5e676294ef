using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>Copies a directory with rsync over ssh, between the network namespaces of two nodes. Needs rsync and sshd.</summary>
internal sealed class Rsync(LabApi lab, string binary, string folder)
{
    /// <summary>Returns the seconds for a copy to FOLDER/copy. The server answers one connection, and ends.</summary>
    public async Task<double> CopyAsync(string source, string from, string to)
    {
        await ShellAsync("[ -e key ] || ssh-keygen -qt ed25519 -N '' -f key; mkdir -p /run/sshd");
        var server = ShellAsync(
            $"{In(to)} timeout 600 socat TCP-LISTEN:22,reuseaddr "
                + $"EXEC:'/usr/sbin/sshd -i -f /dev/null -h {folder}/key -o AuthorizedKeysFile={folder}/key.pub "
                + "-o StrictModes=no',nofork || [ $? = 255 ]"
        );
        await ShellAsync($"{In(to)} timeout 10 sh -c 'until ss -Hltn sport 22 | grep -q .; do :; done'");
        var seconds = await ShellAsync(
            $"{In(from)} rsync -aHAXS -e 'ssh -q -F none -i key -o StrictHostKeyChecking=no -o UserKnownHostsFile=known' "
                + $"{source}/ {lab.Address(to)}:{folder}/copy"
        );
        await server;
        return seconds;
    }

    private string In(string node) => $"nsenter --net=/proc/{lab.Record.Node(node).Daemon!.Pid}/ns/net";

    private Task<double> ShellAsync(string script) => Bench.ShellAsync(lab, binary, folder, "exec >/dev/null; " + script);
}
