using Swarm.Images;

namespace Swarm.Engine.Runtime;

/// <summary>Validates the seccomp profile of the daemon's configuration.</summary>
public static class SeccompSetting
{
    /// <summary>Returns the profile unchanged if it is valid.</summary>
    /// <exception cref="EngineException">400: the text is not a seccomp profile.</exception>
    public static string Checked(string json)
    {
        SeccompFile.Parse(json, new HashSet<string>());
        return json;
    }
}
