using Swarm.Api.Client;
using Swarm.Model.Templates;

namespace Swarm.Cli.Output;

/// <summary>Prints inspected objects as a JSON array, or each by a template.</summary>
internal static class InspectFormat
{
    /// <summary>Prints the objects that exist, and an error for each of the others.</summary>
    /// <param name="find">Returns the object of a name.</param>
    public static async Task<int> RunAsync(Invocation call, string format, Func<string, Task<Inspected>> find)
    {
        var session = call.Session;
        var template = format is "" or "json"
            ? null
            : Functions.Parse(format.Replace("\\n", "\n", StringComparison.Ordinal).Replace("\\t", "\t", StringComparison.Ordinal));
        var found = new List<Inspected>();
        var errors = new List<string>();
        foreach (var name in call.Arguments)
        {
            try
            {
                found.Add(await find(name));
            }
            catch (Exception e) when (Failures.Describe(e, session) is { } message && e is not EngineUnreachableException)
            {
                errors.Add(message);
            }
        }

        if (template is not null)
        {
            foreach (var inspected in found)
            {
                try
                {
                    var line = inspected.Print(template, session.Time.LocalTimeZone) + "\n";
                    await session.FlushAsync();
                    await session.Streams.Output.WriteAsync(ByteText.Encode(line), call.Cancellation);
                }
                catch (TemplateException e)
                {
                    await session.Out.WriteLineAsync();
                    throw new CommandException("template parsing error: " + e.Message);
                }
            }
        }
        else
        {
            var list = $"[{string.Join(',', found.Select(inspected => inspected.Json.GetRawText()))}]";
            await session.RawOut.WriteLineAsync(format == "json" ? list : JsonText.Indent(list));
        }

        await session.FlushAsync();
        foreach (var error in errors)
        {
            await session.Error.WriteLineAsync(error);
        }

        return errors.Count > 0 ? 1 : 0;
    }
}
