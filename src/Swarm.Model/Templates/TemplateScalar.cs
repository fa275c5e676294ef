namespace Swarm.Model.Templates;

/// <summary>A string or number whose type in Go has methods, such as a duration.</summary>
/// <param name="Value">What conditions and functions get.</param>
/// <param name="Text">What is printed.</param>
/// <param name="Method">Returns the result of a method, a <see cref="TemplateFunction"/> if it has arguments, or <c>null</c>.</param>
public sealed record TemplateScalar(object Value, string TypeName, string Text, Func<string, object?> Method)
{
    public override string ToString() => Text;
}
