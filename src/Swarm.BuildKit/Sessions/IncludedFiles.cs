using Swarm.Images.Dockerfiles;

namespace Swarm.BuildKit.Sessions;

/// <summary>Omits ignored files from a list in which each folder comes before its content.</summary>
internal sealed class IncludedFiles<T>(IgnoreList ignored)
{
    private readonly Stack<(string Path, T Folder)> _ignoredParents = [];

    /// <summary>
    /// Adds the next file of the list. Returns nothing if the file is ignored. Otherwise returns the file, preceded by
    /// the ignored folders that contain it and have not been returned yet.
    /// </summary>
    public IReadOnlyList<T> Add(T file, string path, bool isFolder)
    {
        while (_ignoredParents.TryPeek(out var parent) && !path.StartsWith(parent.Path + '/', StringComparison.Ordinal))
        {
            _ignoredParents.Pop();
        }

        if (ignored.Excludes(path))
        {
            if (isFolder)
            {
                _ignoredParents.Push((path, file));
            }

            return [];
        }

        if (_ignoredParents.Count == 0)
        {
            return [file];
        }

        List<T> included = [.. _ignoredParents.Reverse().Select(parent => parent.Folder), file];
        _ignoredParents.Clear();
        return included;
    }
}
