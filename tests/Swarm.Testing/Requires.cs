namespace Swarm.Testing;

/// <summary>
/// Skips the running test if the machine lacks something. Call it in the fixture that needs the thing, so that new tests of that
/// fixture need no attribute.
/// </summary>
public static class Requires
{
    public static void Root() => That(Environment.IsPrivilegedProcess, "root");

    /// <summary>Returns the path of the program.</summary>
    public static string Program(string name) => Find(name) ?? throw Missing(name);

    public static void Programs(params IEnumerable<string> names)
    {
        var missing = names.Where(name => Find(name) is null).ToList();
        That(missing.Count == 0, string.Join(", ", missing));
    }

    /// <param name="what">Follows the word "needs" in the reason.</param>
    public static void That(bool isThere, string what)
    {
        if (!isThere)
        {
            throw Missing(what);
        }
    }

    /// <summary>Returns the exception that skips a test.</summary>
    public static Exception Missing(string what) => new UnmetRequirementException($"needs {what}");

    private static string? Find(string program) =>
        Environment.GetEnvironmentVariable("PATH")?.Split(':').Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);
}

internal sealed class UnmetRequirementException(string reason) : Exception(reason);

/// <summary>What all tests of a project need. Without it, they are skipped, and none of their fixtures is created.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
public abstract class ProjectRequirementAttribute : Attribute
{
    /// <summary>Calls <see cref="Requires"/>.</summary>
    public abstract void Check();
}
