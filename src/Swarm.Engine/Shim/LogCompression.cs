using Swarm.Linux;

namespace Swarm.Engine.Shim;

/// <summary>
/// Compresses rotated logs, one at a time, with an external program. This keeps the shim small and its only thread
/// responsive. If the program is killed, the uncompressed file remains, and possibly a partial gzip file that readers
/// ignore.
/// </summary>
/// <param name="program">Path of gzip(1).</param>
internal sealed class LogCompression(string program)
{
    public const string Extension = ".gz";
    private int _pid;

    /// <summary>Whether the program is running. Reading this also reaps an ended one.</summary>
    public bool IsRunning
    {
        get
        {
            if (_pid > 0 && ChildProcess.HasEnded(_pid))
            {
                _pid = 0;
            }

            return _pid > 0;
        }
    }

    /// <summary>Starts to compress a file. If the program cannot be started, the file stays uncompressed.</summary>
    public void Start(string path)
    {
        try
        {
            _pid = ChildProcess.StartWithoutStreams(program, [program, "-f", path], [], newSession: true);
        }
        catch (IOException e)
        {
            Console.Error.WriteLine($"{path} stays uncompressed: {e.Message}");
        }
    }
}
