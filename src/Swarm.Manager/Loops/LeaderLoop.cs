namespace Swarm.Manager.Loops;

/// <summary>Work that runs while this manager leads. <see cref="ManagerLoops"/> starts it for each term, and again if it ends.</summary>
/// <param name="Name">For the log and conditions, such as "root rotation".</param>
public sealed record LeaderLoop(string Name, Func<CancellationToken, Task> RunAsync);
