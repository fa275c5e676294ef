namespace Swarm.Daemon.Options;

/// <summary>The daemon's command line or configuration is invalid. The message is one line for the user.</summary>
/// <param name="pointsToHelp">The command line itself is invalid, so the error refers to --help.</param>
public sealed class FlagException(string message, bool pointsToHelp = false) : Exception(message)
{
    public bool PointsToHelp { get; } = pointsToHelp;
}
