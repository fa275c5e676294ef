using System.Runtime.InteropServices;
using Swarm.Linux;

namespace Swarm.Lab.Processes;

/// <summary>
/// Starts a process, such as a node's daemon, that outlives the command that started it. It runs in a network namespace of
/// the lab, in a new session without a terminal, and writes its output to a file. In its own UTS namespace, the host name
/// is the given one.
/// </summary>
internal static partial class DetachedProcess
{
    private const int CloneNewUts = 0x04000000; // sched.h

    /// <summary>Number of the first inherited descriptor after the standard streams.</summary>
    public const int FirstInherited = 3;
    private const int LogMode = 0b110_100_000; // 0640

    /// <exception cref="LabException">A system call fails, or the file is not executable.</exception>
    /// <param name="variables">Environment variables, which take precedence over those of a daemon.</param>
    /// <param name="enter">Enters further namespaces, on the thread that starts the process. Its exceptions pass.</param>
    /// <param name="descriptors">Descriptors that the process inherits, numbered from 3.</param>
    public static ProcessIdentity Start(
        IReadOnlyList<string> command,
        string log,
        NetworkNamespace network,
        string hostName,
        IReadOnlyList<string> variables,
        Action? enter,
        params IReadOnlyList<int> descriptors
    ) =>
        network.Run(() =>
        {
            // The new UTS namespace belongs to this thread, which ends with this action. The child process keeps it.
            Check(unshare(CloneNewUts) == 0 ? 0 : Marshal.GetLastPInvokeError(), "unshare a UTS namespace");
            Check(sethostname(hostName, (nuint)hostName.Length) == 0 ? 0 : Marshal.GetLastPInvokeError(), "set the host name");
            enter?.Invoke();
            return Spawn(command, log, variables, descriptors);
        });

    /// <summary>
    /// Starts a process that inherits one descriptor, and waits until it calls <see cref="Readiness.Report"/>.
    /// </summary>
    /// <exception cref="LabException">The process exits before. Its output is in the log.</exception>
    public static ProcessIdentity StartReady(
        IReadOnlyList<string> command,
        string log,
        NetworkNamespace network,
        string hostName,
        int descriptor
    ) => StartReady(command, log, started => Start(command, log, network, hostName, [], enter: null, descriptor, started));

    /// <summary>Starts a process in the namespaces of this one, and waits until it calls <see cref="Readiness.Report"/>.</summary>
    /// <exception cref="LabException">The process exits before. Its output is in the log.</exception>
    public static ProcessIdentity StartReady(IReadOnlyList<string> command, string log, IReadOnlyList<string> variables) =>
        StartReady(command, log, started => Spawn(command, log, variables, [started, started]));

    /// <param name="start">Starts the process, given the descriptor to which it reports.</param>
    private static ProcessIdentity StartReady(IReadOnlyList<string> command, string log, Func<int, ProcessIdentity> start)
    {
        var (ready, started) = FileDescriptors.Pipe();
        try
        {
            ProcessIdentity process;
            try
            {
                process = start(started);
            }
            finally
            {
                FileDescriptors.Close(started);
            }

            if (Readiness.Wait(ready, process))
            {
                return process;
            }

            // The process leads a new session and process group. Its children would otherwise stay.
            ChildProcess.Signal(-process.Pid, Signal.Kill);
            ChildProcess.Wait(process.Pid);
            var reason = File.ReadLines(log).LastOrDefault(line => line.Length > 0) ?? "its log is empty";
            throw new LabException($"the process '{string.Join(' ', command.Take(3))}' did not start ({reason}): see {log}");
        }
        finally
        {
            FileDescriptors.Close(ready);
        }
    }

    private static ProcessIdentity Spawn(
        IReadOnlyList<string> command,
        string log,
        IReadOnlyList<string> variables,
        IReadOnlyList<int> inherited
    )
    {
        var input = FileDescriptors.Open("/dev/null", FileDescriptors.ReadOnly);
        var output = FileDescriptors.Open(log, FileDescriptors.WriteOnly | FileDescriptors.Create | FileDescriptors.Append, LogMode);
        try
        {
            ChildDescriptor[] descriptors =
            [
                new(input, 0),
                new(output, 1),
                new(output, 2),
                .. inherited.Select((source, i) => new ChildDescriptor(source, FirstInherited + i)),
            ];
            var environment = variables.Concat(Environment()).DistinctBy(variable => variable.Split('=')[0]).ToList();
            var pid = ChildProcess.Start(command[0], command, environment, descriptors, newSession: true);
            return ProcFs.Find(pid)?.Identity ?? throw new LabException($"{command[0]} exited immediately: see {log}");
        }
        catch (IOException error)
        {
            throw new LabException(error.Message);
        }
        finally
        {
            FileDescriptors.Close(input);
            FileDescriptors.Close(output);
        }
    }

    /// <summary>
    /// Returns the environment of a daemon. It inherits only PATH and the place of .NET from the user's shell, because a node
    /// represents a separate machine.
    /// </summary>
    private static List<string> Environment() =>
        [
            "PATH=" + (System.Environment.GetEnvironmentVariable("PATH") ?? "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"),
            "LANG=C.UTF-8",
            "HOME=/root",
            "DOTNET_EnableDiagnostics=0", // a killed process of the quick binary would leave its debugger's pipes in /tmp
            .. RuntimeLocation.Variables,
            .. UserSession.Current?.Variables ?? [],
        ];

    private static void Check(int error, string what)
    {
        if (error != 0)
        {
            throw new LabException($"cannot {what}: {Marshal.GetPInvokeErrorMessage(error)}");
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int unshare(int flags);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int sethostname(string name, nuint length);
}
