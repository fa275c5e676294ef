using System.Collections;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace Swarm.Model.Templates;

/// <summary>
/// Bounds the time and the memory of expansions. Work that grows with a value is paid for by the value's size, so that no step
/// hides a loop. All methods throw a <see cref="FormatException"/> that names the limit.
/// </summary>
internal sealed class TemplateBudget
{
    /// <summary>A step is an action, an operand or a pass of a loop.</summary>
    private const int MaxSteps = 2_500_000;

    /// <summary>Characters of the output and of the results of all functions, any of which a variable may keep alive.</summary>
    private const int MaxText = 32 << 20;

    private const int CharactersPerStep = 32;
    private const int StepsOfComputedField = 20;

    /// <summary>An item of a list takes about as much memory as this many characters.</summary>
    private const int CharactersPerItem = 16;

    private long _steps;
    private long _text;

    internal void Step(long count = 1)
    {
        if ((_steps += count) > MaxSteps)
        {
            throw new FormatException($"the expansion exceeds the limit of {MaxSteps} steps");
        }
    }

    /// <summary>Pays for comparing, hashing or copying characters.</summary>
    internal void Read(long characters) => Step(characters / CharactersPerStep);

    /// <summary>Pays for finding a member of a value. Only JSON is searched from its start.</summary>
    internal void Search(object? value) =>
        Step(
            value switch
            {
                JsonElement { ValueKind: JsonValueKind.Object } json => json.GetPropertyCount() / 4,
                JsonElement { ValueKind: JsonValueKind.Array } json => json.GetArrayLength() / 4,
                _ => 0,
            }
        );

    /// <summary>Pays for visiting all of a value, as printing and sorting do.</summary>
    internal void Visit(object? value)
    {
        Step();
        switch (value)
        {
            case string text:
                Read(text.Length);
                break;
            case JsonElement { ValueKind: not JsonValueKind.Undefined } json:
                Step(JsonMarshal.GetRawUtf8Value(json).Length / 8);
                break;
            case TemplateMap map:
                VisitAll(map.Entries.SelectMany(entry => new[] { entry.Key, entry.Value }));
                break;
            case IReadOnlyDictionary<string, string> map:
                VisitAll(map.Keys.Concat(map.Values));
                break;
            case IDictionary fields:
                VisitAll(fields.Values);
                break;
            case IReadOnlyDictionary<string, object?> computed:
                // The fields of a row are computed when they are read, which may be expensive.
                Step(computed.Count * StepsOfComputedField);
                break;
            case ICollection list:
                VisitAll(list);
                break;
        }
    }

    /// <summary>Pays for the memory of a new value.</summary>
    internal void Keep(object? value)
    {
        _text += value switch
        {
            string text => text.Length,
            string[] parts => parts.Sum(part => (long)part.Length + CharactersPerItem),
            object[] items => (long)items.Length * CharactersPerItem,
            _ => 0,
        };
        if (_text > MaxText)
        {
            throw new FormatException($"the expansion exceeds the limit of {MaxText} characters for all texts that it makes");
        }
    }

    private void VisitAll(IEnumerable values)
    {
        foreach (var value in values)
        {
            // Sorting and printing an item take longer than an operand does.
            Step(2);
            Visit(value);
        }
    }
}
