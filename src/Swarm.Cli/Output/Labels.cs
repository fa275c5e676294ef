using Swarm.Model.Templates;

namespace Swarm.Cli.Output;

/// <summary>The labels of an object as fields of a list.</summary>
internal static class Labels
{
    /// <summary>Prints all labels as key=value, separated by commas.</summary>
    public static string Text<T>(IReadOnlyDictionary<string, T>? labels) =>
        string.Join(',', (labels?.Select(label => $"{label.Key}={label.Value}") ?? []).Order(StringComparer.Ordinal));

    /// <summary>Returns the labels for `inspect --pretty`, by key. One without a value has no equals sign.</summary>
    public static IEnumerable<string> Sorted(IReadOnlyDictionary<string, string?>? labels) =>
        labels
            ?.OrderBy(label => label.Key, StringComparer.Ordinal)
            .Select(label => label.Value is { Length: > 0 } ? $"{label.Key}={label.Value}" : label.Key)
        ?? [];

    /// <summary>Returns the function `.Label NAME`, whose result is empty for a missing label.</summary>
    public static TemplateFunction Function<T>(IReadOnlyDictionary<string, T>? labels) =>
        arguments =>
        {
            if (arguments is not [string name])
            {
                throw new FormatException("error calling Label: it takes a name");
            }

            return labels is null ? "" : $"{labels.GetValueOrDefault(name)}";
        };
}
