using System.Collections.Immutable;
using Swarm.Api.Wire;
using Swarm.Compose.Tree;
using Swarm.Model.Templates;

namespace Swarm.Compose.Conversion;

/// <summary>Passes a variable on as text, as Compose does, if its braces are not a template that the cluster can expand.</summary>
internal static class LiteralVariables
{
    /// <summary>A failed expansion may have used a template's whole budget, so it counts as this many values of the stack.</summary>
    private const int CostOfFailure = 400;

    internal static ServiceSpec Quote(ServiceSpec spec, Section service, ComposeBudget budget)
    {
        if (spec.TaskTemplate is not { ContainerSpec: { Env: { } variables } container } task)
        {
            return spec;
        }

        TaskTemplate? template = null;
        return spec with { TaskTemplate = task with { ContainerSpec = container with { Env = [.. variables.Select(Quoted)] } } };

        string Quoted(string variable)
        {
            if (variable.Split('=', 2) is not [var name, var value] || !value.Contains("{{", StringComparison.Ordinal))
            {
                return variable;
            }

            try
            {
                template ??= TemplateOf(spec);
                template.Expand(value);
                return variable;
            }
            catch (TemplateException)
            {
                // The error quotes parts of the value, which may be a password.
                budget.AddValues(CostOfFailure, service.At);
                service.Warn($"the variable {name} is passed on as text, because it is not a valid template of a service");
                return $"{name}={TaskTemplate.Quote(value)}";
            }
        }
    }

    private static TaskTemplate TemplateOf(ServiceSpec spec)
    {
        var labels = spec.Labels!.ToImmutableSortedDictionary(label => label.Key, label => label.Value ?? "", StringComparer.Ordinal);
        return TaskTemplate.OfSample(new() { Name = spec.Name!, Labels = labels });
    }
}
