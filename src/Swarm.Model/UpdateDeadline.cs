namespace Swarm.Model;

/// <summary>How long an update, or the first start of a service, may make no progress.</summary>
public static class UpdateDeadline
{
    public const string Label = "swarm.update.timeout";

    public static readonly TimeSpan Default = TimeSpan.FromMinutes(15);

    /// <param name="label">An older manager may have stored an invalid value. The service's next update is refused with the reason.</param>
    /// <param name="startPeriod">That of the service's health check.</param>
    public static TimeSpan Of(string? label, TimeSpan? startPeriod) =>
        LabelDuration.Parse(label) ?? Default + (startPeriod ?? TimeSpan.Zero);
}
