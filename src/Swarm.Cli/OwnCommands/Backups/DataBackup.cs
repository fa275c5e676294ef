using System.Net;
using Swarm.Api.Client;
using Swarm.Cli.Backups;

namespace Swarm.Cli.OwnCommands.Backups;

/// <summary>What became of a volume or a path. It has no file and no error if it no longer exists.</summary>
/// <param name="Freeze">Is equal for what was saved together.</param>
internal sealed record SavedSource(VolumeSource Source, int Freeze, BackupName? File, string? Error);

/// <summary>
/// Saves volumes and paths while the cluster changes: it follows those that move, adds those that appear, and forgets those that go.
/// One failure does not hold up the rest, because a lost node must not cost the night's backups of all others.
/// </summary>
/// <param name="find">Lists what is to be saved, as it is now.</param>
/// <param name="saved">Is called for each complete file, with its size.</param>
internal sealed class DataBackup(
    CliContext cli,
    GroupBackup groups,
    Func<Task<List<VolumeSource>>> find,
    Func<VolumeSource, BackupName, long, Task> saved
)
{
    /// <summary>Bounds the attempts for one volume. Tasks that keep crashing bring new anonymous volumes for ever.</summary>
    private const int MaxRounds = 5;

    private static readonly TimeSpan MovePoll = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxMoveWait = TimeSpan.FromHours(1);

    private readonly Dictionary<string, SavedSource> _outcomes = [];

    /// <summary>The places of each failed source's group at its attempt. It is tried again when they have changed.</summary>
    private readonly Dictionary<string, string> _failedAt = [];
    private int _freezes;

    public required bool IsOfSet { get; init; }

    public async Task<List<SavedSource>> SaveAsync(List<VolumeSource> sources, CancellationToken cancellation)
    {
        for (var round = 1; GroupsOf(sources).FindAll(IsDue) is [_, ..] due; round++)
        {
            foreach (var group in due)
            {
                await TrySaveAsync(group, cancellation);
            }

            if (round == MaxRounds || (!IsOfSet && _failedAt.Count == 0))
            {
                break;
            }

            sources = await FindSettledAsync(cancellation);
        }

        return sources.ConvertAll(source => _outcomes[source.Key] with { Source = source });
    }

    private static string PlacesOf(List<VolumeSource> group) =>
        string.Join(
            '\n',
            group.Select(source => $"{source.Key} {source.NodeId} {source.Data} {source.IsMoving} {source.Obstacle is null}")
        );

    private List<List<VolumeSource>> GroupsOf(List<VolumeSource> sources) =>
        UserGroups.Of(sources, source => source.Users.Where(_ => groups.Pause).Select(user => $"{user}@{source.NodeId}"));

    private bool IsDue(List<VolumeSource> group) =>
        group.Exists(source =>
            !_outcomes.ContainsKey(source.Key) || (_failedAt.TryGetValue(source.Key, out var at) && at != PlacesOf(group))
        );

    /// <summary>Waits for the moves of the volumes that have failed.</summary>
    private async Task<List<VolumeSource>> FindSettledAsync(CancellationToken cancellation)
    {
        var start = cli.Time.GetTimestamp();
        while (true)
        {
            var sources = await find();
            var moving = sources.FindAll(source => source.IsMoving && _failedAt.ContainsKey(source.Key));
            if (moving.Count == 0 || cli.Time.GetElapsedTime(start) > MaxMoveWait)
            {
                return sources;
            }

            // A move that is given up leaves the volume where it was, and it is still worth another attempt.
            moving.ForEach(source => _failedAt[source.Key] = "");
            await Task.Delay(MovePoll, cli.Time, cancellation);
        }
    }

    private async Task TrySaveAsync(List<VolumeSource> group, CancellationToken cancellation)
    {
        var (freeze, now) = (++_freezes, cli.Time.GetUtcNow());
        group.ForEach(source => _failedAt.Remove(source.Key));
        if (group.Find(source => source.Obstacle is not null) is { } unreadable)
        {
            Fail(unreadable.Obstacle!);
            return;
        }

        try
        {
            var names = group.ConvertAll(source => BackupName.New(source.Name, now, $"{source.Origin}", IsOfSet));
            foreach (var (source, name, size) in group.Zip(names, await groups.SaveAsync(group, names, cancellation)))
            {
                _outcomes[source.Key] = new(source, freeze, name, Error: null);
                await saved(source, name, size);
            }
        }
        catch (EngineClientException e) when (e.Status == HttpStatusCode.NotFound && group is [{ MayBeGone: true } gone])
        {
            _outcomes[gone.Key] = new(gone, freeze, File: null, Error: null);
        }
        catch (Exception e) when (e is IOException or EngineClientException)
        {
            Fail(e.Message);
        }

        void Fail(string error)
        {
            foreach (var source in group)
            {
                (_outcomes[source.Key], _failedAt[source.Key]) = (new(source, freeze, File: null, error), PlacesOf(group));
            }
        }
    }
}
