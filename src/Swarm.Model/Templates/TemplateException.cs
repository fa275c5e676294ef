namespace Swarm.Model.Templates;

/// <summary>A template that cannot be parsed or executed. The message never contains a value of the data.</summary>
/// <param name="isExecution">The template is well formed, but does not fit the data.</param>
public sealed class TemplateException(string name, int line, string message, bool isExecution = false)
    : Exception($"template: {name}:{line}: {Shortened(message)}")
{
    /// <summary>Messages quote names from the template, which can have any length.</summary>
    private const int MaxMessage = 1000;

    public bool IsExecution { get; } = isExecution;

    private static string Shortened(string message) => message.Length > MaxMessage ? message[..MaxMessage] + "..." : message;
}
