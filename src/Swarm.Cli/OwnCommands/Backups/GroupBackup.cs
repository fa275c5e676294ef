using Swarm.Api.Client;
using Swarm.Cli.Backups;
using Swarm.Engine.Volumes;
using Swarm.Images.Archives;

namespace Swarm.Cli.OwnCommands.Backups;

/// <summary>
/// Saves volumes and paths of one node from one export, as a file each. No file is completed before the export has ended. So none is
/// kept from a freeze that ended early, and no upload prolongs the freeze.
/// </summary>
internal sealed class GroupBackup(CliContext cli, EngineClient client, BackupWriter writer)
{
    public required bool Pause { get; init; }

    public required TimeSpan? PauseLimit { get; init; }

    /// <summary>Returns the sizes of the files.</summary>
    public async Task<long[]> SaveAsync(
        IReadOnlyList<VolumeSource> sources,
        IReadOnlyList<BackupName> names,
        CancellationToken cancellation
    )
    {
        var (outputs, sizes) = (new Stream[sources.Count], new long[sources.Count]);
        await StoreFromAsync(0);
        return sizes;

        // Each file stays open around the next, and the export runs inside the last.
        async Task StoreFromAsync(int index)
        {
            if (index == sources.Count)
            {
                await ExportAsync(sources, outputs, cancellation);
                return;
            }

            var source = sources[index];
            var companions = sources.Zip(names).Where(other => other.Second != names[index] && other.First.IsCompanion).ToList();
            var info = new BackupInfo(names[index].Time, source.Name, source.Labels, $"{source.Origin}")
            {
                DataId = source.Data.Id,
                Generation = source.Data.Generation,
                Node = source.Node,
                HasDriverOptions = source.HasDriverOptions,
                Companions = companions.ConvertAll(other => $"{other.Second}"),
                CompanionVolumes = companions.ConvertAll(other => other.First.Name),
            };
            sizes[index] = await writer.WriteAsync(names[index], info, WriteAsync, cancellation);

            Task WriteAsync(Stream output)
            {
                outputs[index] = output;
                return StoreFromAsync(index + 1);
            }
        }
    }

    private async Task ExportAsync(IReadOnlyList<VolumeSource> sources, Stream[] outputs, CancellationToken cancellation)
    {
        var first = sources[0];
        var query = new QueryString()
            .Add("node", first.NodeId)
            .AddEach("with", sources.Skip(1).Select(other => other.Name))
            .Add("changes", true)
            .Add("sparse", true)
            .Add("pause", Pause)
            .Add("report", Pause)
            .Add("pauseLimit", $"{(int?)PauseLimit?.TotalSeconds}");
        var ofVolumes = $"{(first.IsRemote ? "/swarm" : "")}/volumes/{Uri.EscapeDataString(first.Name)}/export{query}";
        var path = sources.Any(source => source.IsPath) ? $"/swarm/data/export{query.Add("name", first.Name)}" : ofVolumes;
        using var response = await client.RequestAsync(HttpMethod.Post, path, cancellation);
        await using var stream = await response.Content.ReadAsStreamAsync(cancellation);
        try
        {
            if (Pause)
            {
                await ReceiveMomentAsync(sources, stream, outputs, cancellation);
            }
            else
            {
                await ReceiveAsync(sources, stream, outputs, cancellation);
            }
        }
        catch (IOException e) when (e is HttpIOException || e.InnerException is System.Net.Sockets.SocketException)
        {
            var hint = Pause ? ". Its disk may have filled up, or `swarm doctor` may say that the freeze has reached its deadline" : "";
            throw new IOException($"the engine stopped sending {BackupInfo.SubjectOf(first.Name)}, see its log{hint}", e);
        }
    }

    private async Task ReceiveMomentAsync(
        IReadOnlyList<VolumeSource> sources,
        Stream export,
        Stream[] outputs,
        CancellationToken cancellation
    )
    {
        var report = await FreezeReport.ReadAsync(export, cancellation);
        var (names, start) = (string.Join(", ", sources.Select(source => source.Name)), cli.Time.GetTimestamp());
        if (report.Duration is null)
        {
            var reason = Model.TerminalText.Printable(report.Reason);
            await cli.Error.WriteLineAsync($"WARNING: the containers of {names} stay frozen until all data has been sent: {reason}");
        }

        await ReceiveAsync(sources, export, outputs, cancellation);
        if (sources.Any(source => source.Users.Count > 0))
        {
            var frozen = report.Duration ?? cli.Time.GetElapsedTime(start);
            await cli.Out.WriteLineAsync($"Froze the containers of {names} for {frozen.TotalSeconds:0.00} s");
        }
    }

    private async Task ReceiveAsync(IReadOnlyList<VolumeSource> sources, Stream archives, Stream[] outputs, CancellationToken cancellation)
    {
        foreach (var (source, output) in sources.Zip(outputs))
        {
            Warn(
                BackupInfo.SubjectOf(source.Name),
                await ChangedFiles.SplitAsync(sources.Count > 1 ? StreamParts.Read(archives) : archives, output, cancellation)
            );
            await output.DisposeAsync();
        }

        await archives.CopyToAsync(Stream.Null, cancellation);
    }

    private void Warn(string subject, ChangedFiles changed)
    {
        foreach (var file in changed.Names)
        {
            cli.Error.WriteLine($"WARNING: {subject}: {file} changed while it was read");
        }

        if (changed.Count > changed.Names.Count)
        {
            cli.Error.WriteLine($"WARNING: {subject}: {changed.Count - changed.Names.Count} more files changed while they were read");
        }
    }
}
