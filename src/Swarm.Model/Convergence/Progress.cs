namespace Swarm.Model.Convergence;

/// <summary>How far the tasks of a service are from its spec.</summary>
/// <param name="Done">The slots that run the current spec, or in which a job has completed.</param>
public sealed record Progress(int Done, int Wanted)
{
    private const int ShortId = 12;

    /// <summary>What keeps it from going on. It is <c>null</c> if nothing is known, or while a task is being tried.</summary>
    public string? Problem { get; init; }

    /// <summary>Nothing is being tried again, or that cannot help. It shortens only the wait for a <see cref="Problem"/>.</summary>
    public bool IsFinal { get; init; }

    /// <summary>The last task that has failed, in a slot that is not done. It is empty if there is none.</summary>
    public string FailedTaskId { get; private init; } = "";

    public bool IsComplete => Done >= Wanted;

    /// <summary>It runs a job, pulls an image, moves a volume, or is in an update. These take long, and have their own limits.</summary>
    internal bool IsBusy { get; init; }

    /// <summary>Why a task that began with empty data is not healthy yet, or <c>null</c>.</summary>
    internal string? FirstStart { get; private init; }

    /// <summary>When the last of the slots that are done became so.</summary>
    internal DateTimeOffset DoneAt { get; private init; }

    /// <summary>The same, among the slots whose task is a restart.</summary>
    internal DateTimeOffset RestartedAt { get; private init; }

    public static Progress Of(ConvergenceFacts facts)
    {
        var isJob = facts.Mode.IsJob();
        var slots = facts
            .Slots.Select(slot => slot.OrderByDescending(task => task.IsMeantToRun).ToList())
            .Where(slot => IsInUse(slot, isJob))
            .ToList();
        var proofs = slots.Select(slot => ProofOf(facts, slot)).OfType<TaskFacts>().ToList();
        var open = slots.FindAll(slot => ProofOf(facts, slot) is null);
        var newest = open.ConvertAll(slot => slot[0]);
        var tasks = open.SelectMany(slot => slot).ToList();

        var isRetried = newest.Exists(task => task.IsMeantToRun);
        var isOffline = tasks.Exists(task => task.Obstacle == TaskObstacle.Offline);
        return new(proofs.Count, facts.Mode.IsPerNode() ? Math.Max(facts.Wanted, slots.Count) : facts.Wanted)
        {
            Problem = ProblemOf(facts, open),
            IsFinal = facts.IsRunOver || !isRetried || isOffline,
            IsBusy = isJob || newest.Exists(task => task is { State: TaskState.Preparing } or { Obstacle: TaskObstacle.VolumeMove }),
            FirstStart = newest.Find(task => task.Obstacle == TaskObstacle.FirstStart)?.Error,
            FailedTaskId = tasks.Where(task => task.HasFailed).MaxBy(task => task.CreatedAt)?.Id ?? "",
            DoneAt = proofs.Select(task => task.UpdatedAt).DefaultIfEmpty().Max(),
            RestartedAt = proofs.Where(task => task.IsRestart).Select(task => task.UpdatedAt).DefaultIfEmpty().Max(),
        };
    }

    /// <summary>A slot is abandoned if its last task was stopped, as on a node that a global service no longer uses.</summary>
    private static bool IsInUse(List<TaskFacts> slot, bool isJob)
    {
        var isAbandoned = slot is [] or [{ State: TaskState.Shutdown or TaskState.Orphaned }, ..];
        var explainsFailedJob = isJob && slot.Exists(task => task.HasFailed);
        return !isAbandoned || explainsFailedJob;
    }

    /// <summary>Returns the task that shows a slot to be done.</summary>
    private static TaskFacts? ProofOf(ConvergenceFacts facts, List<TaskFacts> slot)
    {
        if (facts.Mode.IsJob())
        {
            return slot.Find(task => task.State == TaskState.Complete);
        }

        var hasFinished = facts.MayEnd && slot[0].State == TaskState.Complete;
        return hasFinished ? slot[0] : slot.Find(task => task is { DesiredState: TaskState.Running, IsUp: true });
    }

    /// <summary>A service has a problem only if none of its open slots may still succeed.</summary>
    private static string? ProblemOf(ConvergenceFacts facts, List<List<TaskFacts>> open)
    {
        var problems = open.ConvertAll(slot => ProblemOf(slot, facts.Mode.IsJob()));
        if (facts.IsRunOver)
        {
            return problems.Find(text => text is not null) ?? "its run has ended";
        }

        return problems.Contains(null) ? null : problems.FirstOrDefault();
    }

    /// <summary>Returns <c>null</c> if the slot may still succeed.</summary>
    private static string? ProblemOf(List<TaskFacts> slot, bool isJob)
    {
        var newest = slot[0];
        if (newest is { IsMeantToRun: true, State: < TaskState.Assigned, Error: [_, ..] })
        {
            return newest.Obstacle == TaskObstacle.VolumeMove ? null : About(newest, newest.Error);
        }

        var hasEnded = newest.State.IsTerminal();
        if (!hasEnded && newest.DownNode is { } node)
        {
            return About(newest, $"node {node} is down");
        }

        if (newest.Obstacle == TaskObstacle.Network)
        {
            return About(newest, newest.Message);
        }

        // Neither a task that waits for its turn nor a server that has just started says anything about the earlier ones.
        var waitsForItsTurn = newest.DesiredState == TaskState.Ready;
        var isUnprovenServer = !isJob && newest.State == TaskState.Running;
        var isTried = !hasEnded && !waitsForItsTurn && !isUnprovenServer;
        if (isTried || slot.Find(task => task.HasFailed || task.State == TaskState.Complete) is not { } ended)
        {
            return null;
        }

        const string exited = "container exited with status 0, and is restarted: if it should run once, write restart: \"no\"";
        return About(ended, ended.HasFailed ? ended.Cause : exited);
    }

    private static string About(TaskFacts task, string text) => $"task {string.Concat(task.Id.Take(ShortId))}: {text}";
}
