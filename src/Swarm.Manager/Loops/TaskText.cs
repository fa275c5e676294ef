using Swarm.Model;

namespace Swarm.Manager.Loops;

/// <summary>The texts in the status of a task. Many commands print them, and a user, an image or a worker chooses parts of them.</summary>
internal static class TaskText
{
    private const int MaxLength = 1024;

    internal static string Cut(string text) => TerminalText.Printable(text.Length <= MaxLength ? text : text[..MaxLength]);
}
