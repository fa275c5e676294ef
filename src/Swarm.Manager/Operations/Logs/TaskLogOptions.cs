namespace Swarm.Manager.Operations.Logs;

/// <param name="Follow">Continues with lines written later, including those of tasks that have not started yet.</param>
/// <param name="Tail">Limits the output to the last lines of each task; <c>null</c> returns all.</param>
public sealed record TaskLogOptions(bool Stdout, bool Stderr, bool Follow, DateTimeOffset? Since, DateTimeOffset? Until, int? Tail);
