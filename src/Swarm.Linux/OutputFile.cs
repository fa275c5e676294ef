namespace Swarm.Linux;

/// <summary>Checks a path at which a user wants a file. Files are written by a rename, which would also replace /dev/null.</summary>
public static class OutputFile
{
    /// <summary>Returns the path to replace. For a symbolic link this is its target, so that the link stays.</summary>
    /// <exception cref="IOException">The path leads to a device, a pipe or a socket.</exception>
    public static string Resolve(string path)
    {
        if (DeviceNode.SpecialKindOf(path) is { } kind)
        {
            throw new IOException($"invalid output path: \"{path}\" must be a directory or a regular file: got {kind}");
        }

        var file = new FileInfo(path);
        return file.LinkTarget is null ? file.FullName : file.ResolveLinkTarget(returnFinalTarget: true)!.FullName;
    }
}
