using System.Diagnostics;
using System.Text;
using Swarm.Chaos.Probes;
using Swarm.Lab.Processes;
using Swarm.Linux;

namespace Swarm.Chaos.Stacks;

/// <summary>
/// Runs programs of this machine in the networks of the stack. They resolve names as its containers do, because they see
/// another /etc/resolv.conf.
/// </summary>
internal static class LocalCommand
{
    public const string ResolverFile = "/etc/resolv.conf";

    /// <param name="network"><c>null</c> for this machine's own network.</param>
    /// <returns>The exit status, and the standard output followed by the standard error.</returns>
    /// <exception cref="IOException">The program does not start.</exception>
    public static async Task<(int Status, string Output)> RunAsync(
        ClientNetwork? network,
        CommandSpec command,
        IReadOnlyDictionary<string, string> variables,
        CancellationToken cancellation,
        int maxOutput = ContainerCalls.MaxOutput
    )
    {
        using var process = Start(network, command, variables);
        process.StandardInput.Close();
        try
        {
            var texts = await Task.WhenAll(
                ReadAsync(process.StandardOutput, maxOutput, cancellation),
                ReadAsync(process.StandardError, maxOutput, cancellation)
            );
            await process.WaitForExitAsync(cancellation);
            return (process.ExitCode, string.Concat(texts));
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }
    }

    /// <summary>Starts a program whose three standard streams are pipes.</summary>
    /// <param name="resolver">Further lines for its /etc/resolv.conf.</param>
    /// <exception cref="IOException">The program does not start.</exception>
    public static Process Start(
        ClientNetwork? network,
        CommandSpec command,
        IReadOnlyDictionary<string, string> variables,
        string resolver = ""
    )
    {
        var info = new ProcessStartInfo(ProgramOf(command.Arguments[0], command.Folder), command.Arguments.Skip(1))
        {
            WorkingDirectory = command.Folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
        };
        foreach (var (name, value) in variables)
        {
            info.Environment[name] = value;
        }

        return network is null ? Start(info) : StartInside(network, info, resolver);
    }

    /// <summary>Reads a whole stream and keeps its end, where a program says why it failed.</summary>
    public static async Task<string> ReadAsync(StreamReader stream, int maxLength, CancellationToken cancellation)
    {
        var (text, buffer) = (new StringBuilder(), new char[4096]);
        while (await stream.ReadAsync(buffer, cancellation) is > 0 and var count)
        {
            text.Append(buffer, 0, count);
            if (text.Length / 2 > maxLength)
            {
                text = new StringBuilder(End());
            }
        }

        return End();

        string End() => text.ToString(Math.Max(0, text.Length - maxLength), Math.Min(text.Length, maxLength));
    }

    /// <summary>A child process inherits the namespaces of the thread that starts it. The thread ends afterwards.</summary>
    private static Process StartInside(ClientNetwork network, ProcessStartInfo info, string lines)
    {
        info.Environment[LabNamespaces.Variable] = $"{Environment.ProcessId}";
        var resolver = Path.GetTempFileName();
        try
        {
            File.WriteAllText(resolver, "nameserver 127.0.0.11\noptions ndots:0\n" + lines);
            return network.Namespace.Run(() =>
            {
                // Unmounts must still arrive, or the program would keep the disk of a node busy after a power cut.
                MountNamespace.Enter();
                MountNamespace.BindFile(resolver, ResolverFile);
                return Start(info);
            });
        }
        finally
        {
            File.Delete(resolver); // the mount keeps its content
        }
    }

    private static Process Start(ProcessStartInfo info)
    {
        try
        {
            return Process.Start(info) ?? throw new IOException($"{info.FileName} was not started");
        }
        catch (System.ComponentModel.Win32Exception e)
        {
            throw new IOException(e.Message, e);
        }
    }

    /// <summary>A path such as ./check.sh is relative to the scenario's folder, whatever folder this program runs in.</summary>
    private static string ProgramOf(string program, string folder) =>
        program.Contains('/', StringComparison.Ordinal) ? Path.GetFullPath(program, folder) : program;
}
