using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Swarm.Api.Client;

namespace Swarm.Testing;

/// <summary>An engine on a unix socket that gives the responses of a test, and records the requests.</summary>
public sealed class FakeEngine : IAsyncDisposable
{
    private readonly WebApplication _application;
    private readonly DirectoryInfo _folder;

    private FakeEngine(WebApplication application, DirectoryInfo folder, string socket)
    {
        (_application, _folder) = (application, folder);
        Client = new EngineClient(EngineEndpoint.Parse("unix://" + socket));
    }

    public EngineClient Client { get; }

    public List<(string Method, string PathAndQuery, string Body)> Requests { get; } = [];

    /// <summary>The values of X-Registry-Auth, for the requests that had one.</summary>
    public List<string> Credentials { get; } = [];

    public static async Task<FakeEngine> StartAsync(Func<HttpContext, Task> answer)
    {
        var folder = Directory.CreateTempSubdirectory("swarm-cli-tests-");
        var socket = Path.Combine(folder.FullName, "e.sock");
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.ListenUnixSocket(socket));
        var application = builder.Build();
        var engine = new FakeEngine(application, folder, socket);
        application.Run(async context =>
        {
            using var reader = new StreamReader(context.Request.Body);
            var body = await reader.ReadToEndAsync();
            lock (engine.Requests)
            {
                engine.Requests.Add((context.Request.Method, context.Request.Path + context.Request.QueryString, body));
                engine.Credentials.AddRange(context.Request.Headers["X-Registry-Auth"].OfType<string>());
            }

            await answer(context);
        });
        await application.StartAsync();
        return engine;
    }

    public static Task<FakeEngine> AnsweringAsync(int status, string json) =>
        StartAsync(context =>
        {
            context.Response.StatusCode = status;
            context.Response.ContentType = "application/json";
            return context.Response.WriteAsync(json);
        });

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _application.DisposeAsync();
        _folder.Delete(recursive: true);
    }
}
