namespace Swarm.Linux;

/// <summary>Reads the files of another process in /proc.</summary>
public static class ProcessFile
{
    /// <summary>Returns <c>null</c> if the process has ended, which it may do during the read, or if /proc hides it.</summary>
    public static string? Text(long pid, string name)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/{name}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
