namespace Swarm.Cli.Builds;

/// <summary>`docker build`. Runs docker's buildx plugin where it is installed.</summary>
internal static class BuildCommand
{
    public static Command Create() => Create(isClassic: GlobalOptions.DisablesBuildKit);

    /// <summary>`docker buildx build`, for scripts that expect the plugin.</summary>
    public static Command CreateForBuildx() => Create(isClassic: false);

    /// <param name="built">Receives the id of the result.</param>
    public static Command CreateForStack(BuildSecrets secrets, Action<string> built) => Create(isClassic: false, secrets, built);

    private static Command Create(bool isClassic, BuildSecrets? secrets = null, Action<string>? built = null)
    {
        var set = new FlagSet();
        var flags = new BuildFlags(set);
        var trust = new Images.ContentTrust(set);
        set.Refuse("isolation", "string", "Linux has only the default isolation", "", "default");
        set.Refuse("security-opt", "strings", "use RUN --security with --allow", "");
        return new Command("PATH | URL | -", "Build an image from a Dockerfile", set, ArgumentCount.Exactly(1), call =>
        {
            trust.Check();
            return isClassic ? ClassicBuild.RunAsync(call, flags) : BuildKitBuild.RunAsync(call, flags, secrets ?? new(), built);
        }) { Plugin = ["buildx", "build"] };
    }
}
