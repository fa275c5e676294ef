using System.Globalization;
using System.Text;

namespace Swarm.Model.Templates;

/// <summary>
/// Expands templates with the properties of a task. All expansions of an instance share one budget, so that a service cannot
/// multiply it by the number of its variables. An instance is for one thread.
/// </summary>
public sealed class TaskTemplate
{
    /// <summary>Functions that only the templates of secrets and configs can call.</summary>
    public static readonly IReadOnlySet<string> PayloadFunctions = new HashSet<string> { "env", "secret", "config" };

    private readonly SwarmTask _task;
    private readonly Dictionary<string, object> _dot;
    private TemplateBudget _budget = new();

    public TaskTemplate(SwarmTask task, NodeDescription node)
    {
        _task = task;
        _dot = new Dictionary<string, object>
        {
            ["Service"] = new Dictionary<string, object>
            {
                ["ID"] = task.Run?.ServiceId ?? task.ServiceId,
                ["Name"] = task.ServiceName,
                ["Labels"] = task.Run?.Annotations.Labels ?? task.ServiceLabels,
            },
            ["Node"] = new Dictionary<string, object>
            {
                ["ID"] = task.NodeId,
                ["Hostname"] = node.Hostname,
                ["Platform"] = new Dictionary<string, object> { ["Architecture"] = node.Platform.Architecture, ["OS"] = node.Platform.Os },
            },
            ["Task"] = new Dictionary<string, object>
            {
                ["ID"] = task.Id,
                ["Name"] = task.Name,
                ["Slot"] = task.Slot == 0 ? task.NodeId : task.Slot.ToString(CultureInfo.InvariantCulture),
            },
        };
    }

    /// <exception cref="TemplateException">The template is invalid or cannot be expanded.</exception>
    public string Expand(string text)
    {
        if (!text.Contains("{{", StringComparison.Ordinal))
        {
            return text;
        }

        return Execute(Template.Parse(text), functions: null);
    }

    /// <summary>
    /// Returns the content of a secret or config, expanded if it is a template. Such templates can also read the task's
    /// environment variables and its other secrets and configs, which are referenced by their targets and not expanded
    /// themselves.
    /// </summary>
    /// <inheritdoc cref="Expand(string)"/>
    public byte[] ExpandPayload(IPayload payload, IReadOnlyDictionary<string, Secret> secrets, IReadOnlyDictionary<string, Config> configs)
    {
        if (payload.Templating is null)
        {
            return payload.Data;
        }

        var container = _task.Spec.Container;
        var variables = container.Env.Select(one => one.Split('=', 2)).Where(pair => pair.Length == 2).ToLookup(pair => pair[0]);
        var functions = new Dictionary<string, TemplateFunction>
        {
            ["env"] = arguments => variables[Name("env", arguments)].FirstOrDefault()?[1] ?? "",
            ["secret"] = Reader("secret", container.Secrets, secrets),
            ["config"] = Reader("config", container.Configs, configs),
        };
        var template = Template.Parse(Template.TextOf(payload.Data), PayloadFunctions.Contains);
        return Encoding.UTF8.GetBytes(Execute(template, functions));
    }

    /// <summary>Returns an instance with which to test the templates of a service that has no task yet.</summary>
    public static TaskTemplate OfSample(Annotations service) =>
        new(
            new SwarmTask
            {
                Id = "id",
                ServiceId = "id",
                ServiceName = service.Name,
                ServiceLabels = service.Labels,
                NodeId = "id",
                Slot = 1,
                Name = "name",
            },
            new NodeDescription()
        );

    /// <summary>Returns the template that expands to this very text.</summary>
    public static string Quote(string text) => text.Replace("{{", "{{`{{`}}", StringComparison.Ordinal);

    private string Execute(Template template, Dictionary<string, TemplateFunction>? functions)
    {
        try
        {
            return template.Execute(_dot, functions, _budget);
        }
        catch (TemplateException)
        {
            // Reset the budget, so that the next template does not fail with this one's error.
            _budget = new TemplateBudget();
            throw;
        }
    }

    private static string Name(string function, IReadOnlyList<object?> arguments) =>
        arguments is [string name] ? name : throw new FormatException($"{function} takes a single string");

    private static TemplateFunction Reader<T>(string kind, ImmutableArray<FileReference> references, IReadOnlyDictionary<string, T> values)
        where T : IPayload
    {
        var byTarget = references.ToLookup(one => one.TargetPath);
        return arguments =>
        {
            var target = Name(kind, arguments);
            if (byTarget[target].FirstOrDefault() is not { } reference || !values.TryGetValue(reference.Id, out var value))
            {
                throw new FormatException($"{kind} target {target} not found");
            }

            return Template.TextOf(value.Data);
        };
    }
}
