namespace Swarm.Images.Dockerfiles;

/// <summary>Paths that instructions name.</summary>
public static class InstructionPath
{
    /// <summary>Resolves a path against the working directory. ".." never leads above the root.</summary>
    public static string Resolve(string workdir, string path)
    {
        var parts = new List<string>();
        foreach (var part in (path.StartsWith('/') ? path : $"{workdir}/{path}").Split('/'))
        {
            if (part == "..")
            {
                parts.RemoveRange(Math.Max(parts.Count - 1, 0), Math.Min(parts.Count, 1));
            }
            else if (part is not ("" or "."))
            {
                parts.Add(part);
            }
        }

        return "/" + string.Join('/', parts);
    }
}
