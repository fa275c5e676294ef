namespace Swarm.Model;

/// <summary>Determines the stack of a service or container from its labels.</summary>
public static class StackName
{
    /// <summary>Set by <c>docker stack deploy</c> on services and their containers.</summary>
    public const string Label = "com.docker.stack.namespace";

    private const string ComposeLabel = "com.docker.compose.project";

    /// <summary>The longest label of a DNS name (RFC 1035).</summary>
    private const int MaxHostname = 63;

    /// <returns>
    /// The name of the stack. For a Compose project, the project name with a leading slash, because a stack may have
    /// the same name. Empty if it belongs to neither.
    /// </returns>
    public static string Of(IReadOnlyDictionary<string, string>? labels) =>
        labels?.GetValueOrDefault(Label) is { Length: > 0 } stack ? stack
        : labels?.GetValueOrDefault(ComposeLabel) is { Length: > 0 } project ? "/" + project
        : "";

    /// <summary>Returns the host name that a task keeps if it owns data.</summary>
    /// <param name="service">With the prefix of its stack.</param>
    public static string HostnameOf(string service, string suffix = "") =>
        string.Concat(service.Take(MaxHostname - suffix.Length).Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '-'))
        + suffix;
}
