using Swarm.Linux;

namespace Swarm.Engine.Runtime;

/// <summary>Changes when a program is replaced or overwritten, as by an upgrade of its package.</summary>
internal readonly record struct FileVersion(FileIdentity Identity, DateTime Written)
{
    /// <summary>Returns the default value if the file does not exist.</summary>
    public static FileVersion Of(string path) =>
        FileIdentity.Of(path) is { } identity ? new(identity, File.GetLastWriteTimeUtc(path)) : default;
}
