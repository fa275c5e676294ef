using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Swarm.EndToEnd;

/// <summary>Hides xUnit's attribute in this namespace, so that all end-to-end tests are explicit.</summary>
internal sealed class FactAttribute : Xunit.FactAttribute
{
    public FactAttribute([CallerFilePath] string? sourceFilePath = null, [CallerLineNumber] int sourceLineNumber = -1)
        : base(sourceFilePath, sourceLineNumber) => Explicit = !HasFilter;

    /// <summary>A filter that names tests has chosen them, as a selection in an IDE does.</summary>
    public static bool HasFilter { get; } = Environment.GetCommandLineArgs().Any(argument => Regex.IsMatch(argument, "^--filter(?!-not-)"));
}

/// <inheritdoc cref="FactAttribute"/>
internal sealed class TheoryAttribute : Xunit.TheoryAttribute
{
    public TheoryAttribute([CallerFilePath] string? sourceFilePath = null, [CallerLineNumber] int sourceLineNumber = -1)
        : base(sourceFilePath, sourceLineNumber) => Explicit = !FactAttribute.HasFilter;
}
