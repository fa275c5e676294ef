using System.Globalization;

namespace Swarm.Daemon.Host;

/// <summary>PID file of the daemon. A stale file is replaced; the file of a running daemon is an error.</summary>
internal sealed class PidFile : IDisposable
{
    private readonly string _path;

    private PidFile(string path) => _path = path;

    /// <exception cref="IOException">The file belongs to a running daemon, or cannot be written.</exception>
    public static PidFile Write(string path)
    {
        if (Owner(path) is { } other)
        {
            throw new IOException(
                $"failed to start daemon, ensure docker is not running or delete {path}: process with PID "
                    + $"{other.ToString(CultureInfo.InvariantCulture)} is still running"
            );
        }

        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        var text = Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        var temporary = $"{path}.{text}";
        File.WriteAllText(temporary, text);
        File.Move(temporary, path, overwrite: true);
        return new PidFile(path);
    }

    public void Dispose() => File.Delete(_path);

    /// <summary>
    /// Returns the PID of the running daemon that owns the file. After a reboot the PID may belong to any process, so
    /// it must run the same program.
    /// </summary>
    private static int? Owner(string path)
    {
        if (
            !File.Exists(path)
            || !int.TryParse(File.ReadAllText(path).Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var pid)
            || pid == Environment.ProcessId
        )
        {
            return null;
        }

        var program = ProgramOf(pid);
        return program is not null && (program == ProgramOf(Environment.ProcessId) || Path.GetFileName(program) == "dockerd") ? pid : null;
    }

    private static string? ProgramOf(int pid)
    {
        try
        {
            return File.ResolveLinkTarget($"/proc/{pid.ToString(CultureInfo.InvariantCulture)}/exe", returnFinalTarget: false)?.FullName;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process does not exist, or is a kernel thread.
            return null;
        }
    }
}
