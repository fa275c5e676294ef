namespace Swarm.Builder.Mounts;

/// <summary>A file that exists only in the container of a RUN step, never on disk.</summary>
/// <param name="Path">Absolute path in the container.</param>
public sealed record StepFile(string Path, byte[] Content, uint Uid, uint Gid, int Mode);
