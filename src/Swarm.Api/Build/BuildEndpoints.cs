using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Images;
using Swarm.Builder;
using Swarm.Images;

namespace Swarm.Api.Build;

/// <summary>The /build endpoints, used by clients of the classic builder.</summary>
public static class BuildEndpoints
{
    private static readonly ApiVersion FirstWithAux = new(1, 30);

    /// <param name="buildKit">Handles requests for BuildKit.</param>
    public static void Map(
        IEndpointRouteBuilder routes,
        ImageBuilder builder,
        Func<HttpContext, BuildOptions, Task> buildKit,
        BuildCache cache,
        TimeProvider time
    )
    {
        routes.MapPost("/build", context =>
            BuildQuery.IsForBuildKit(context) ? buildKit(context, BuildQuery.Read(context)) : BuildAsync(context, builder)
        );
        routes.MapPost("/build/prune", context => PruneAsync(context, cache, time));
    }

    private static async Task BuildAsync(HttpContext context, ImageBuilder builder)
    {
        var options = BuildQuery.Read(context);
        var quiet = context.QueryBool("q");
        var aux = context.ApiVersion().CompareTo(FirstWithAux) >= 0;

        // An error before the first step sets the HTTP status; a later one is a line of the stream. A quiet build shows its
        // output if it fails.
        JsonLines? lines = null;
        var hidden = new BuildTail();
        context.Features.GetRequiredFeature<IHttpBodyControlFeature>().AllowSynchronousIO = true;
        try
        {
            var id = await builder.BuildAsync(options, context.Request.Body, EmitAsync, context.RequestAborted);
            if (quiet)
            {
                await WriteAsync(new ProgressLine { Stream = id + "\n" });
            }
        }
        catch (BuildFailedException e)
        {
            await FlushHiddenAsync();
            await WriteAsync(ProgressLine.Failure(e.Message, e.Code));
        }
        catch (Exception e)
            when (e is EngineException or IOException
                && (lines is not null || hidden.Any)
                && !context.RequestAborted.IsCancellationRequested
            )
        {
            await FlushHiddenAsync();
            await WriteAsync(ProgressLine.Failure(e.Message));
        }

        async ValueTask EmitAsync(BuildLine line)
        {
            var progress = line switch
            {
                { Pull: { } step } => ImageMapping.ToWire(step),
                { ImageId: { } image } => aux ? new ProgressLine { Aux = new ProgressAux { Id = image } } : null,
                _ => new ProgressLine { Stream = line.Text },
            };
            if (progress is null)
            {
                return;
            }

            if (quiet)
            {
                hidden.Add(progress);
            }
            else
            {
                await WriteAsync(progress);
            }
        }

        async Task FlushHiddenAsync()
        {
            foreach (var line in hidden.Take())
            {
                await WriteAsync(line);
            }
        }

        async Task WriteAsync(ProgressLine line)
        {
            lines ??= await JsonLines.StartAsync(context);
            await lines.WriteAsync(line, ImageWireJson.Default.ProgressLine);
        }
    }

    private static async Task PruneAsync(HttpContext context, BuildCache cache, TimeProvider time)
    {
        string[] fields = ["id", "parent", "type", "description", "inuse", "shared", "private", "label", "label!"];
        var filters = Filters.Read(context, ["until", "unused-for", .. fields]);
        var until = filters["until"].Concat(filters["unused-for"]).Select(text => TimeFilter.Parse(text, time.GetUtcNow())).ToList();
        var prune = new CachePrune(Math.Max(Size("reserved-space"), Size("keep-storage")), Size("max-used-space"), Size("min-free-space"));
        var (deleted, bytes) = await Task.Run(() =>
            prune.Run(cache, record =>
                until.TrueForAll(time => record.Used < time)
                && fields.All(field => filters[field].Count == 0 || filters[field].Any(value => CachePrune.Matches(record, field, value)))
            )
        );
        await context.WriteJsonAsync(
            new BuildPruneResponse(deleted.Count == 0 ? null : deleted, bytes),
            ImageWireJson.Default.BuildPruneResponse
        );

        long Size(string name) =>
            context.QueryString(name) switch
            {
                "" => 0,
                var text when long.TryParse(text, CultureInfo.InvariantCulture, out var bytes) => bytes,
                var text => throw EngineException.BadRequest($"{name} is in bytes and expects an integer, got {text}"),
            };
    }
}
