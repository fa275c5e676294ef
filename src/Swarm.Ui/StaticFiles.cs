using System.Collections.Frozen;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.StaticFiles;

namespace Swarm.Ui;

/// <summary>The scripts, styles and pictures of the page, which are resources of this assembly.</summary>
internal static class StaticFiles
{
    private static readonly FileExtensionContentTypeProvider Types = new();

    private static readonly FrozenSet<string> Paths = [.. typeof(StaticFiles).Assembly.GetManifestResourceNames().Select(one => "/" + one)];

    internal static bool Has(string path) => Paths.Contains(path);

    internal static async Task SendAsync(HttpContext context, string path)
    {
        context.Response.ContentType = Types.Mappings[Path.GetExtension(path)] + "; charset=utf-8";
        await using var file = typeof(StaticFiles).Assembly.GetManifestResourceStream(path[1..])!;
        await file.CopyToAsync(context.Response.Body, context.RequestAborted);
    }
}
