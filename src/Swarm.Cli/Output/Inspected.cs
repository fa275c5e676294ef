using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Model.Templates;

namespace Swarm.Cli.Output;

/// <summary>An object as the engine wrote it, including fields that this client does not know.</summary>
/// <param name="Type">The wire type of the object, or `null` if it has none.</param>
internal sealed record Inspected(JsonElement Json, Type? Type)
{
    public static async Task<Inspected> GetAsync<T>(Invocation call, string path) =>
        new(await call.Session.Engine.JsonAsync(HttpMethod.Get, path, call.Cancellation), typeof(T));

    public T Read<T>() => Json.Deserialize(ClientJson.Of<T>())!;

    /// <summary>Like docker's client, runs a template on the typed object first, and on the plain JSON if that fails.</summary>
    /// <exception cref="TemplateException">The template fails on both.</exception>
    public string Print(Template template, TimeZoneInfo zone)
    {
        try
        {
            return template.Execute(Type is null ? Json : new GoValues(zone).Of(Json, Type), Functions.All);
        }
        catch (TemplateException) when (Type is not null)
        {
            return template.Execute(Json, Functions.All);
        }
    }
}
