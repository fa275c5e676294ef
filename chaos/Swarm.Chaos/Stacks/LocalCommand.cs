using System.Diagnostics;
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
        var call = new ProgramCall(InfoOf(command, variables)) { Start = info => StartIn(network, info, lines: ""), MaxOutput = maxOutput };
        var result = await call.RunAsync(cancellation);
        return (result.ExitCode, result.Output + result.Error);
    }

    /// <summary>Starts a program whose three standard streams are pipes.</summary>
    /// <param name="resolver">Further lines for its /etc/resolv.conf.</param>
    /// <exception cref="IOException">The program does not start.</exception>
    public static Process Start(
        ClientNetwork? network,
        CommandSpec command,
        IReadOnlyDictionary<string, string> variables,
        string resolver = ""
    ) => StartIn(network, InfoOf(command, variables), resolver);

    private static ProcessStartInfo InfoOf(CommandSpec command, IReadOnlyDictionary<string, string> variables)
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

        return info;
    }

    /// <summary>A child process inherits the namespaces of the thread that starts it. The thread ends afterwards.</summary>
    private static Process StartIn(ClientNetwork? network, ProcessStartInfo info, string lines)
    {
        if (network is null)
        {
            return Start(info);
        }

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
