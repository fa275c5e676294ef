using System.Collections.Concurrent;
using Google.Protobuf;
using Swarm.Builder;
using Swarm.Builder.Checks;
using Swarm.BuildKit.Protocol;
using Swarm.BuildKit.Sessions;
using Swarm.Images.Images;

namespace Swarm.BuildKit.Builds;

/// <summary>
/// Connects the builder to the client's session. Build steps become vertexes of the progress, and requests for secrets go to the client.
/// </summary>
internal sealed class SessionBuild(BuildProgress progress, ClientSession client) : IBuildSession
{
    private readonly ConcurrentDictionary<BuildStep, Vertex> _steps = new();

    /// <summary>Path of the Dockerfile.</summary>
    public string FileName { get; init; } = "";

    /// <summary>Text of the Dockerfile, once it has been read.</summary>
    public string Text { get; set; } = "";

    /// <summary>The first step that failed, or <c>null</c> if none did.</summary>
    public BuildStep? Failed { get; private set; }

    public static string Explain(Exception failure) =>
        failure switch
        {
            BuildFailedException command => $"process \"{command.Command}\" did not complete successfully: exit code: {command.Code}",
            OperationCanceledException => "context canceled",
            _ => failure.Message,
        };

    public ValueTask StepStartedAsync(BuildStep step)
    {
        var vertex = _steps[step] = new Vertex
        {
            Digest = progress.Id(step.ToString()),
            Name = step.Title,
            Started = progress.Now,
        };
        return progress.SendAsync(vertex);
    }

    public ValueTask StepOutputAsync(BuildStep step, bool isError, ReadOnlyMemory<byte> text) =>
        progress.LogAsync(_steps[step].Digest, isError, text);

    public ValueTask WarnAsync(BuildWarning warning) =>
        progress.SendAsync(
            new VertexWarning
            {
                Vertex = progress.Id(DockerfileBuild.DefinitionTitle(FileName)),
                Level = 1,
                Short = ByteString.CopyFromUtf8($"{warning.Rule.Name}: {warning.Detail} (line {warning.Line})"),
                Detail = { ByteString.CopyFromUtf8(warning.Rule.Description) },
                Url = warning.Rule.Url,
                Info = new SourceInfo
                {
                    Filename = FileName,
                    Data = ByteString.CopyFromUtf8(Text),
                    Definition = new Definition(),
                    Language = "Dockerfile",
                },
                Ranges =
                {
                    new Protocol.Range
                    {
                        Start = new Position { Line = warning.Line },
                        End = new Position { Line = warning.LastLine },
                    },
                },
            }
        );

    public void Pulled(BuildStep step, PullProgress pulled) => progress.Pulled(_steps[step].Digest, pulled);

    public ValueTask StepEndedAsync(BuildStep step, bool cached, Exception? failure)
    {
        var vertex = _steps[step];
        vertex.Cached = cached;
        vertex.Completed = progress.Now;
        if (failure is not null)
        {
            vertex.Error = Explain(failure);
            Failed ??= failure is OperationCanceledException ? null : step;
        }

        return progress.SendAsync(vertex);
    }

    public Task<byte[]?> SecretAsync(string id, CancellationToken cancellation) => client.SecretAsync(id, cancellation);

    public Task<bool> HasAgentAsync(string id, CancellationToken cancellation) => client.HasAgentAsync(id, cancellation);

    public Task ForwardAgentAsync(string id, Stream connection, CancellationToken cancellation) =>
        client.ForwardAgentAsync(id, connection, cancellation);
}
