using System.Runtime.CompilerServices;
using System.Text.Json;
using Swarm.Api.Images;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Files;
using Swarm.Engine.Stats;

namespace Swarm.Api.Client;

public sealed partial class EngineClient
{
    /// <param name="all">Whether to include containers that are not running.</param>
    public Task<IReadOnlyList<ContainerSummary>> ContainersAsync(
        bool all,
        CancellationToken cancellation,
        params KeyValuePair<string, string>[] filters
    ) => ContainersAsync(all, limit: null, withSizes: false, cancellation, filters);

    /// <param name="limit">Lists only this many of the newest containers, in any state.</param>
    /// <param name="withSizes">Whether to measure the containers' files, which can take long.</param>
    public Task<IReadOnlyList<ContainerSummary>> ContainersAsync(
        bool all,
        long? limit,
        bool withSizes,
        CancellationToken cancellation,
        params KeyValuePair<string, string>[] filters
    ) =>
        GetAsync<IReadOnlyList<ContainerSummary>>(
            "/containers/json" + new QueryString().Add("all", all).Add("limit", limit).Add("size", withSizes).Filters(filters),
            cancellation
        );

    public Task<ContainerInspect> ContainerAsync(string container, CancellationToken cancellation) =>
        GetAsync<ContainerInspect>($"{ContainerPath(container)}/json", cancellation);

    /// <param name="name">If <c>null</c>, the engine generates a name.</param>
    public Task<ContainerCreated> CreateContainerAsync(string? name, ContainerCreateRequest request, CancellationToken cancellation) =>
        CreateContainerAsync(name, platform: null, request, cancellation);

    /// <param name="platform">The platform that the image must have, such as linux/arm64, or <c>null</c> for any.</param>
    public Task<ContainerCreated> CreateContainerAsync(
        string? name,
        string? platform,
        ContainerCreateRequest request,
        CancellationToken cancellation
    ) =>
        PostAsync<ContainerCreated>(
            "/containers/create" + new QueryString().Add("name", name).Add("platform", platform),
            Json(request),
            cancellation
        );

    public Task StartContainerAsync(string container, CancellationToken cancellation) =>
        PostAsync($"{ContainerPath(container)}/start", cancellation);

    /// <param name="signal">Replaces the container's stop signal.</param>
    /// <param name="seconds">Replaces the time after which the container is killed. -1 is unlimited.</param>
    public Task StopContainerAsync(string container, string? signal, long? seconds, CancellationToken cancellation) =>
        PostAsync($"{ContainerPath(container)}/stop{new QueryString().Add("signal", signal).Add("t", seconds)}", cancellation);

    /// <inheritdoc cref="StopContainerAsync"/>
    public Task RestartContainerAsync(string container, string? signal, long? seconds, CancellationToken cancellation) =>
        PostAsync($"{ContainerPath(container)}/restart{new QueryString().Add("signal", signal).Add("t", seconds)}", cancellation);

    public Task PauseContainerAsync(string container, CancellationToken cancellation) =>
        PostAsync($"{ContainerPath(container)}/pause", cancellation);

    public Task UnpauseContainerAsync(string container, CancellationToken cancellation) =>
        PostAsync($"{ContainerPath(container)}/unpause", cancellation);

    /// <summary>Waits for the next exit of the container. It may be called before the container is started.</summary>
    public Task<ContainerWaited> WaitForExitAsync(string container, CancellationToken cancellation) =>
        WaitForContainerAsync(container, "next-exit", cancellation);

    /// <param name="condition">not-running, next-exit or removed.</param>
    public Task<ContainerWaited> WaitForContainerAsync(string container, string condition, CancellationToken cancellation) =>
        PostAsync<ContainerWaited>($"{ContainerPath(container)}/wait{new QueryString().Add("condition", condition)}", null, cancellation);

    /// <param name="signal">A signal name, with or without SIG, or a signal number.</param>
    public Task KillContainerAsync(string container, string signal, CancellationToken cancellation) =>
        PostAsync($"{ContainerPath(container)}/kill{new QueryString().Add("signal", signal)}", cancellation);

    public Task RenameContainerAsync(string container, string name, CancellationToken cancellation) =>
        PostAsync($"{ContainerPath(container)}/rename{new QueryString().Add("name", name)}", cancellation);

    /// <summary>Sets the size of the container's terminal.</summary>
    public Task ResizeContainerAsync(string container, int rows, int columns, CancellationToken cancellation) =>
        PostAsync($"{ContainerPath(container)}/resize{new QueryString().Add("h", rows).Add("w", columns)}", cancellation);

    /// <param name="limits">Only the limits and the restart policy count. Those that are zero stay as they are.</param>
    public Task<ContainerUpdated> UpdateContainerAsync(string container, HostConfig limits, CancellationToken cancellation) =>
        PostAsync<ContainerUpdated>($"{ContainerPath(container)}/update", Json(limits), cancellation);

    /// <summary>Removes a container and its anonymous volumes.</summary>
    public Task RemoveContainerAsync(string container, bool force, CancellationToken cancellation) =>
        RemoveContainerAsync(container, force, withVolumes: true, isLink: false, cancellation);

    /// <param name="isLink">Whether the name is that of a link, which is removed instead of a container.</param>
    public Task RemoveContainerAsync(string container, bool force, bool withVolumes, bool isLink, CancellationToken cancellation) =>
        PerformAsync(
            HttpMethod.Delete,
            ContainerPath(container) + new QueryString().Add("force", force).Add("link", isLink).Add("v", withVolumes),
            null,
            cancellation
        );

    public Task<ContainersPruned> PruneContainersAsync(CancellationToken cancellation, params KeyValuePair<string, string>[] filters) =>
        PostAsync<ContainersPruned>("/containers/prune" + new QueryString().Filters(filters), null, cancellation);

    /// <summary>Returns the files that differ from those of the container's image.</summary>
    public Task<IReadOnlyList<FileSystemChange>> ContainerChangesAsync(string container, CancellationToken cancellation) =>
        GetAsync<IReadOnlyList<FileSystemChange>>($"{ContainerPath(container)}/changes", cancellation);

    /// <param name="options">Options of ps(1), or <c>null</c> for -ef.</param>
    public Task<ContainerTop> ContainerProcessesAsync(string container, string? options, CancellationToken cancellation) =>
        GetAsync<ContainerTop>($"{ContainerPath(container)}/top{new QueryString().Add("ps_args", options)}", cancellation);

    /// <summary>Streams a sample of the container's use of resources every second.</summary>
    /// <param name="follow">Whether to go on after the first sample.</param>
    public async IAsyncEnumerable<ContainerStats> ContainerStatsAsync(
        string container,
        bool follow,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        using var response = await SendAsync(
            HttpMethod.Get,
            $"{ContainerPath(container)}/stats?stream={(follow ? 1 : 0)}",
            null,
            cancellation
        );
        await foreach (var line in LinesAsync(response, cancellation))
        {
            yield return JsonSerializer.Deserialize(line, StatsJson.Default.ContainerStats)!;
        }
    }

    /// <summary>Creates an image from a container's changes.</summary>
    public Task<Committed> CommitContainerAsync(string container, CommitOptions options, CancellationToken cancellation)
    {
        var query = new QueryString()
            .Add("container", container)
            .Add("repo", options.Repository)
            .Add("tag", options.Tag)
            .Add("comment", options.Comment)
            .Add("author", options.Author)
            .Add("pause", options.Pauses ? "1" : "0")
            .AddEach("changes", options.Changes);
        return PostAsync<Committed>("/commit" + query, null, cancellation);
    }

    private static string ContainerPath(string container) => "/containers/" + ApiPath.Segments(container);
}

public sealed record CommitOptions(string Repository, string Tag)
{
    public string? Comment { get; init; }
    public string? Author { get; init; }

    /// <summary>Whether the container is paused while its files are read.</summary>
    public bool Pauses { get; init; } = true;

    /// <summary>Dockerfile instructions that change the image's configuration.</summary>
    public IReadOnlyList<string> Changes { get; init; } = [];
}
