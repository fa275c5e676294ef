using System.Security.Cryptography;
using Swarm.Linux;

namespace Swarm.Engine.Init;

/// <summary>
/// Finds the program that runs as pid 1 in containers with --init: the host's docker-init, or else the built-in one,
/// which is extracted to the data root.
/// </summary>
public static class InitProgram
{
    private const string Resource = "docker-init";
    private const UnixFileMode Executable = (UnixFileMode)0b111_101_101;
    private static readonly string[] Known =
    [
        "/usr/bin/docker-init",
        "/usr/local/bin/docker-init",
        "/usr/libexec/docker/docker-init",
        "/usr/bin/tini-static",
    ];

    /// <summary>The first containers of a node often start at the same time.</summary>
    private static readonly Lock Extracting = new();

    /// <summary>Returns the path of the program on the host.</summary>
    /// <param name="configured">Path from the daemon's configuration; empty if none is set.</param>
    public static string Find(string configured, string dataRoot) =>
        configured.Length > 0 ? configured : Known.FirstOrDefault(File.Exists) ?? ExtractBuiltIn(dataRoot);

    internal static string ExtractBuiltIn(string dataRoot)
    {
        using var stream = typeof(InitProgram).Assembly.GetManifestResourceStream(Resource)
            ?? throw new InvalidOperationException("the build lacks the embedded docker-init");
        var program = new byte[stream.Length];
        stream.ReadExactly(program);
        var path = Path.Combine(dataRoot, "init", "docker-init-" + Convert.ToHexStringLower(SHA256.HashData(program))[..12]);
        lock (Extracting)
        {
            if (!File.Exists(path))
            {
                Directory.CreateDirectory(Path.GetDirectoryName(path)!);
                DurableFile.Write(path + ".new", program);
                File.SetUnixFileMode(path + ".new", Executable);
                File.Move(path + ".new", path, overwrite: true);
            }
        }

        return path;
    }
}
