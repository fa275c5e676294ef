using System.Globalization;
using System.Text;
using Swarm.Engine.Runtime;
using Swarm.Linux;

namespace Swarm.Engine.Shim;

/// <summary>Runs the OCI runtime for the shim, with the bundle as working directory.</summary>
internal sealed class OciRuntimeProcess(ShimOptions options)
{
    public const string LogName = "runtime.log",
        PidFileName = "pid";
    private const int MaximumMessage = 4096;
    private static readonly string[] Environment = ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"];
    private readonly string _program = options.RuntimeCopy is { } copy ? SealedRuntimes.PathOf(copy) : options.Runtime;

    /// <summary>
    /// Starts the runtime, which creates and starts the container (or another process in it) and then exits.
    /// </summary>
    public int StartRun(ContainerStdio stdio)
    {
        List<string> arguments =
        [
            options.Runtime,
            .. options.RuntimeArguments,
            "--root",
            options.RuntimeRoot,
            "--log",
            LogName,
            "--log-format",
            "json",
        ];
        arguments.AddRange(options.IsExec ? ["exec", "--process", options.ExecProcess, "--detach"] : ["run", "--detach", "--bundle", "."]);
        arguments.AddRange(["--pid-file", PidFileName]);
        if (options.Tty)
        {
            arguments.AddRange(["--console-socket", ContainerStdio.ConsoleSocketPath(options.Bundle)]);
        }

        arguments.Add(options.Id);
        FileDescriptors.Unlink(LogName);
        FileDescriptors.Unlink(PidFileName);
        return WithoutOomProtection(() => ChildProcess.Start(_program, arguments, Environment, stdio.ForRuntime, newSession: false));
    }

    /// <summary>
    /// Starts the runtime without the negative OOM score that the shim has from the daemon. Older versions of crun take a score of
    /// 0 for none, and the container would inherit the daemon's.
    /// </summary>
    private static int WithoutOomProtection(Func<int> start)
    {
        var own = OomScore.Read();
        if (own >= 0)
        {
            return start();
        }

        OomScore.Write(0);
        try
        {
            return start();
        }
        finally
        {
            OomScore.Write(own);
        }
    }

    /// <summary>
    /// Removes the container's cgroups and the runtime's state folder directly, if no process is left and the runtime
    /// would do nothing else. Starting the runtime takes longer than everything else at the end of a run.
    /// </summary>
    /// <returns>`false` if the runtime has to delete the container.</returns>
    public bool TryDelete()
    {
        if (options.Cgroup.Length == 0)
        {
            return false;
        }

        foreach (var folder in CgroupLayout.FoldersOf(options.Cgroup, File.ReadLines("/proc/self/cgroup")))
        {
            if (FileDescriptors.RemoveDirectory(folder) is not (0 or -LinuxError.NoEntry))
            {
                return false;
            }
        }

        var state = Path.Combine(options.RuntimeRoot, options.Id);
        try
        {
            Directory.Delete(state, recursive: true);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return !Directory.Exists(state);
        }
    }

    /// <summary>Starts the runtime to kill what is left of the container and delete its state.</summary>
    public int StartDelete() =>
        ChildProcess.StartWithoutStreams(
            _program,
            [options.Runtime, .. options.RuntimeArguments, "--root", options.RuntimeRoot, "delete", "--force", options.Id],
            Environment,
            newSession: false
        );

    /// <summary>Returns the pid that the runtime wrote, or 0 if it wrote none.</summary>
    public static int ReadPid() =>
        File.Exists(PidFileName)
        && int.TryParse(File.ReadAllText(PidFileName).Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var pid)
            ? pid
            : 0;

    /// <summary>Returns the runtime's log, which the daemon interprets.</summary>
    public static byte[] ReadFailure(WaitStatus status)
    {
        var text = File.Exists(LogName) ? File.ReadAllText(LogName).Trim() : "";
        text = text.Length == 0 ? $"the OCI runtime ended with {status.ExitCode} and no message" : text;
        return Encoding.UTF8.GetBytes(text.Length > MaximumMessage ? text[^MaximumMessage..] : text);
    }
}
