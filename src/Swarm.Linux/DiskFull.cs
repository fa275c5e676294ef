namespace Swarm.Linux;

/// <summary>Spells "no space left on device" as Docker does, because scripts search for that text.</summary>
public static class DiskFull
{
    private const string Kernel = "No space left on device",
        Docker = "no space left on device";

    /// <summary>Looks for the C library's words, because the runtime and other programs pass on no error number.</summary>
    public static bool IsCauseOf(Exception failure) => failure.Message.Contains(Kernel, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns an exception's message in Docker's spelling.</summary>
    public static string Text(Exception failure) => Text(failure.Message);

    /// <inheritdoc cref="Text(Exception)"/>
    public static string Text(string message) =>
        message.Replace(Kernel + " :", Docker + ":", StringComparison.Ordinal).Replace(Kernel, Docker, StringComparison.Ordinal);
}
