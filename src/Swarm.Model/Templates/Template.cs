using System.Text;

namespace Swarm.Model.Templates;

/// <summary>
/// Implements Go's text/template, for the output of the command line (`--format`) and for services, secrets and configs
/// that are expanded for each task. Values are JSON, strings, numbers, lists and dictionaries.
/// </summary>
public sealed class Template
{
    /// <summary>Maximum length of a result in characters, and of any text on the way to it.</summary>
    public const int MaxLength = 4 << 20;

    /// <summary>Maximum depth of actions, in which each `else if` and each included template is a level. Levels take stack.</summary>
    internal const int MaxDepth = 500;

    private static readonly Dictionary<string, TemplateFunction> NoFunctions = [];
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);
    private readonly string _name;
    private readonly IReadOnlyList<TemplateNode> _nodes;
    private readonly IReadOnlyDictionary<string, IReadOnlyList<TemplateNode>> _definitions;

    private Template(string name, TemplateParser parser)
    {
        _name = name;
        _nodes = parser.Parse();
        _definitions = parser.Definitions;
    }

    /// <param name="isFunction">Returns whether a name is an additional function, or <c>null</c> if there are none.</param>
    /// <param name="name">Name of the template in error messages.</param>
    /// <exception cref="TemplateException">The source is not a valid template.</exception>
    public static Template Parse(string source, Func<string, bool>? isFunction = null, string name = "expansion") =>
        new(name, new TemplateParser(name, source, word => TemplateFunctions.IsBuiltIn(word) || isFunction?.Invoke(word) == true));

    /// <summary>Decodes a template, or a secret or config inserted by one.</summary>
    /// <exception cref="TemplateException">The data is not valid UTF-8.</exception>
    public static string TextOf(byte[] data)
    {
        try
        {
            return Strict.GetString(data);
        }
        catch (DecoderFallbackException)
        {
            throw new TemplateException("expansion", 1, "templates and the secrets and configs they reference must be valid UTF-8");
        }
    }

    /// <param name="data">The initial value of the dot.</param>
    /// <param name="functions">Functions in addition to the built-in ones, which they may replace.</param>
    /// <exception cref="TemplateException">A field is missing, a function got invalid arguments, or a limit was passed.</exception>
    public string Execute(object? data, IReadOnlyDictionary<string, TemplateFunction>? functions = null) =>
        Execute(data, functions, new TemplateBudget());

    internal string Execute(object? data, IReadOnlyDictionary<string, TemplateFunction>? functions, TemplateBudget budget) =>
        new TemplateRun(_name, data, functions ?? NoFunctions, _definitions, budget).Execute(_nodes);
}
