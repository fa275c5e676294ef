using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Swarm.Compose.Tree;

/// <summary>
/// Parses the YAML of compose, lab and chaos files, and resolves anchors and merge keys (https://yaml.org/type/merge.html). It
/// reads the parser's events, so that the limits apply before anything is built.
/// </summary>
public sealed class YamlTree
{
    /// <summary>
    /// Maximum number of values after aliases are resolved. Without it, a few lines of nested aliases could exhaust the memory.
    /// </summary>
    private const int MaxValues = 200_000;

    private const int MaxDepth = 64;

    /// <summary>YAML sets this limit for ordinary keys. A key is part of the path of every value below it.</summary>
    private const int MaxKey = 1024;

    /// <summary>The file is read again for each string that <see cref="QuotedLines"/> indents, up to this many characters in all.</summary>
    private const int MaxReread = 4 << 20;

    private const string MergeKey = "<<";
    private readonly string _file;
    private readonly Parser _parser;
    private readonly ComposeBudget _budget;
    private Dictionary<AnchorName, ComposeValue> _anchors = [];
    private int _values;

    private YamlTree(string file, Parser parser, ComposeBudget budget) => (_file, _parser, _budget) = (file, parser, budget);

    /// <summary>Returns the documents of a file, each of which must be a map. Empty ones, as after a last `---`, are left out.</summary>
    /// <param name="budget">The budget of the project, if the file is one of several.</param>
    /// <exception cref="ComposeException">The file is not valid YAML, passes a limit, or has a document that is not a map.</exception>
    public static IReadOnlyList<ComposeMap> Read(string file, TextReader text, ComposeBudget? budget = null)
    {
        var content = text.ReadToEnd();
        var note = "";
        for (long left = MaxReread; ; left -= content.Length)
        {
            var scanner = new Scanner(new StringReader(content));
            try
            {
                return new YamlTree(file, new Parser(new SteadyScanner(scanner)), budget ?? new ComposeBudget()).Documents();
            }
            catch (SyntaxErrorException e) when (QuotedLines.Indent(content, e, left) is { } indented)
            {
                // If its closing quote was forgotten, the error comes on a later line.
                (content, note) = (indented, $" (the quote in line {e.Start.Line} is not closed in that line)");
            }
            catch (YamlException e)
            {
                throw new ComposeException($"{file}:{LineOf(e, scanner)}: {e.Message}{HintFor(content)}{note}", e);
            }
            catch (Exception e) when (e is InvalidOperationException or ArgumentException)
            {
                // The scanner fails in this way for some brackets that are not closed.
                throw new ComposeException($"{file}:{scanner.CurrentPosition.Line}: invalid YAML{note}", e);
            }
        }
    }

    /// <summary>Text from a web page often has such spaces. YAML does not take them for white space, and fails on a later line.</summary>
    private static string HintFor(string content) =>
        content.IndexOf('\u00A0', StringComparison.Ordinal) is >= 0 and var at
            ? $" (line {content.AsSpan(0, at).Count('\n') + 1} has a no-break space, U+00A0: replace it with a plain one)"
            : "";

    /// <summary>Some errors have no position, and those about a tab have that of the value before it.</summary>
    private static long LineOf(YamlException error, Scanner scanner) =>
        error.End.Index == 0 || error.Message.Contains(" tab ", StringComparison.Ordinal) ? scanner.CurrentPosition.Line : error.Start.Line;

    private List<ComposeMap> Documents()
    {
        var documents = new List<ComposeMap>();
        _parser.Consume<StreamStart>();
        while (_parser.TryConsume<DocumentStart>(out _))
        {
            _anchors = [];
            var root = Value(0);
            _parser.Consume<DocumentEnd>();
            if (root is ComposeMap map)
            {
                documents.Add(map);
            }
            else if (root is not ComposeScalar { Text: "", IsQuoted: false })
            {
                throw Error(root.At, "the top level must be a mapping");
            }
        }

        _parser.Consume<StreamEnd>();
        return documents;
    }

    private ComposeValue Value(int depth, bool isKey = false)
    {
        if (_parser.TryConsume<AnchorAlias>(out var alias))
        {
            // An anchor is known only after the end of its value, so no value contains itself.
            var anchored = _anchors.GetValueOrDefault(alias.Value) ?? throw Error(At(alias), $"undefined alias '{alias.Value}'");
            CountAgain(anchored, depth, At(alias));
            _values -= isKey ? 1 : 0;
            return anchored;
        }

        var node = _parser.Consume<NodeEvent>();
        var at = At(node);
        Count(depth, (node as Scalar)?.Value ?? "", at, isKey);
        ComposeValue value = node switch
        {
            Scalar scalar => new ComposeScalar(scalar.Value, scalar.Style is not (ScalarStyle.Plain or ScalarStyle.Any), at),
            SequenceStart => List(at, depth),
            _ => Map(at, depth),
        };
        if (TagOf(node) is not MergeTag.None and var tag)
        {
            value = value with { Tag = tag };
        }

        if (!node.Anchor.IsEmpty)
        {
            _anchors[node.Anchor] = value;
        }

        return value;
    }

    private ComposeList List(Origin at, int depth)
    {
        var items = new List<ComposeValue>();
        while (!_parser.TryConsume<SequenceEnd>(out _))
        {
            items.Add(Value(depth + 1));
        }

        return new ComposeList(items, at);
    }

    private ComposeMap Map(Origin at, int depth)
    {
        var own = new OrderedDictionary<string, ComposeValue>(StringComparer.Ordinal);
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            var key = Value(depth + 1, isKey: true);
            if (key is not ComposeScalar { Text: var name })
            {
                throw Error(key.At, "keys must be strings");
            }

            if (name.Length > MaxKey)
            {
                throw Error(key.At, $"the key is longer than the limit of {MaxKey} characters");
            }

            if (!own.TryAdd(name, Value(depth + 1) with { KeyAt = key.At }))
            {
                throw Error(key.At, $"duplicate key '{name}'");
            }
        }

        if (own.Remove(MergeKey, out var merged))
        {
            // Earlier merged maps take precedence over later ones, and the map's own keys over all of them.
            foreach (var (name, value) in Merged(merged, merged.KeyAt!).SelectMany(map => map.Entries))
            {
                own.TryAdd(name, value);
            }
        }

        return new ComposeMap(own, at);
    }

    private static IEnumerable<ComposeMap> Merged(ComposeValue value, Origin at) =>
        value switch
        {
            ComposeMap map => [map],
            ComposeList list => list.Items.SelectMany(item => Merged(item, at)),
            _ => throw Error(at, $"'{MergeKey}' requires a mapping"),
        };

    /// <summary>Counts the value of an alias as if it were written in its place.</summary>
    private void CountAgain(ComposeValue value, int depth, Origin at)
    {
        Count(depth, (value as ComposeScalar)?.Text ?? "", at);
        if (value is ComposeList list)
        {
            foreach (var item in list.Items)
            {
                CountAgain(item, depth + 1, at);
            }
        }
        else if (value is ComposeMap map)
        {
            foreach (var (key, item) in map.Entries)
            {
                _budget.AddText(key.Length, at);
                CountAgain(item, depth + 1, at);
            }
        }
    }

    private void Count(int depth, string text, Origin at, bool isKey = false)
    {
        if (depth > MaxDepth)
        {
            throw ComposeBudget.Exceeded(at, $"{MaxDepth} levels");
        }

        if (!isKey && ++_values > MaxValues)
        {
            throw ComposeBudget.Exceeded(at, $"{MaxValues} values in a file");
        }

        // Each line of a text is indented by its depth when it is written again.
        _budget.AddValues(isKey ? 0 : 1, at);
        _budget.AddText(text.Length + ((long)text.AsSpan().Count('\n') * depth), at);
    }

    private static MergeTag TagOf(NodeEvent node) =>
        node.Tag.IsEmpty || node.Tag.IsNonSpecific
            ? MergeTag.None
            : node.Tag.Value switch
            {
                "!reset" => MergeTag.Reset,
                "!override" => MergeTag.Override,
                _ => MergeTag.None,
            };

    private Origin At(ParsingEvent node) => new(_file, node.Start.Line);

    private static ComposeException Error(Origin at, string message) => new($"{at}: {message}");
}
