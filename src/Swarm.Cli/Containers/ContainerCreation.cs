using Swarm.Api.Client;
using Swarm.Cli.Images;
using Swarm.Engine.Containers.Wire;

namespace Swarm.Cli.Containers;

/// <summary>Creates a container, after pulling its image if that is needed.</summary>
internal sealed class ContainerCreation
{
    /// <summary>Exit status of `run` and `create` for a container that cannot be created as it was described.</summary>
    public const int Refused = 125;

    private readonly ContainerFlags _container;
    private readonly ContentTrust _trust;
    private readonly Flag<string> _cidFile;
    private readonly Flag<string> _name;
    private readonly Flag<string> _platform;
    private readonly Flag<string> _pull;
    private readonly Flag<bool> _quiet;

    public ContainerCreation(FlagSet flags)
    {
        (_container, _trust, _platform) = (new ContainerFlags(flags), new ContentTrust(flags), PlatformFlag.WithDefault(flags));
        _cidFile = flags.Text("cidfile", null, "Write the container's ID to a file");
        _name = flags.Text("name", null, "Name of the container");
        _pull = flags.Text("pull", null, "Pull the image before: always, missing or never", "missing");
        _quiet = flags.Switch("quiet", 'q', "Do not show the progress of the pull");
        flags.Refuse("use-api-socket", "", "mount the engine's socket with --volume");
        flags.Refuse("cpu-count", "int", "it is only for Windows");
        flags.Refuse("cpu-percent", "int", "it is only for Windows");
        flags.Refuse("io-maxbandwidth", "bytes", "it is only for Windows");
        flags.Refuse("io-maxiops", "uint", "it is only for Windows");
    }

    /// <summary>Adds the hint to the help, as docker's client does for failures of `run` and `create`.</summary>
    public static CommandException Failure(Invocation call, string message, int status) =>
        new($"{call.Session.Program}: {message}\n\nRun '{call.Path} --help' for more information", status);

    /// <inheritdoc cref="ContainerFlags.ToRequest"/>
    public ContainerCreateRequest ToRequest(Invocation call, bool attaches)
    {
        if (_pull.Value is not ("always" or "missing" or "never" or ""))
        {
            throw new CommandException($"invalid pull option: '{_pull.Value}': must be one of \"always\", \"missing\" or \"never\"");
        }

        var request = _container.ToRequest(call.Session, call.Arguments, attaches);
        return request with { HostConfig = request.HostConfig! with { ContainerIDFile = _cidFile.Value } };
    }

    /// <returns>The container's ID.</returns>
    public async Task<string> RunAsync(Session session, ContainerCreateRequest request, CancellationToken cancellation)
    {
        _trust.Check(request.Image!);
        var path = _cidFile.Value;
        if (path.Length == 0)
        {
            return await CreateAsync(session, request, cancellation);
        }

        if (Path.Exists(path))
        {
            throw new CommandException($"container ID file found, make sure the other container isn't running or delete {path}");
        }

        // The file comes first, so that no container is left whose ID cannot be written.
        await using var file = new StreamWriter(File.Open(path, FileMode.CreateNew));
        try
        {
            var id = await CreateAsync(session, request, cancellation);
            await file.WriteAsync(id);
            return id;
        }
        catch
        {
            File.Delete(path);
            throw;
        }
    }

    private async Task<string> CreateAsync(Session session, ContainerCreateRequest request, CancellationToken cancellation)
    {
        // The standard output belongs to the container.
        var progress = _quiet.Value ? TextWriter.Null : session.RawError;
        if (_pull.Value == "always")
        {
            await PullAsync();
        }

        ContainerCreated created;
        try
        {
            created = await SendAsync();
        }
        catch (EngineClientException e) when (IsMissingImage(e) && _pull.Value is "missing" or "")
        {
            await progress.WriteLineAsync($"Unable to find image '{ImageName.WithTag(request.Image!)}' locally");
            await PullAsync();
            created = await SendAsync();
        }

        foreach (var warning in created.Warnings ?? [])
        {
            await session.Error.WriteLineAsync("WARNING: " + warning);
        }

        return created.Id;

        Task PullAsync() => ImagePull.RunAsync(session, request.Image!, _platform.Value, progress, cancellation);

        Task<ContainerCreated> SendAsync() =>
            session.Engine.CreateContainerAsync(
                _name.Value is "" ? null : _name.Value,
                _platform.Value is "" ? null : _platform.Value,
                request,
                cancellation
            );
    }

    /// <summary>Returns whether the engine lacks the image, or has it for another platform only.</summary>
    private static bool IsMissingImage(EngineClientException error) =>
        error.Status == System.Net.HttpStatusCode.NotFound
        && (
            error.Message.Contains("No such image", StringComparison.Ordinal)
            || error.Message.Contains("does not provide the specified platform", StringComparison.Ordinal)
        );
}
