namespace Swarm.Compose.Conversion;

/// <summary>Labels of stacks: Docker's, which the docker client uses to find them, and additional ones.</summary>
public static class StackLabels
{
    public const string Namespace = Model.StackName.Label;

    /// <summary>Label of a service: the image as written in the compose file, without a resolved digest.</summary>
    public const string Image = "com.docker.stack.image";

    /// <summary>Label of a secret or config: its key in the compose file.</summary>
    public const string Key = Model.ProjectLabels.Key;

    /// <summary>
    /// Label of a secret: a digest to detect changes of its content, see <see cref="Deployment.ContentMark"/>.
    /// </summary>
    public const string Mark = Model.ProjectLabels.Mark;

    /// <summary>Label of a job: the digest of its spec. If it changes, a deployment under the name `docker` runs the job again.</summary>
    public const string Spec = "swarm.stack.spec";

    /// <summary>Returns the host name that a single replica keeps if it has data.</summary>
    /// <param name="labels">Those of its container.</param>
    /// <param name="service">Its key in the compose file.</param>
    public static string HostnameOf(IReadOnlyDictionary<string, string?>? labels, string service) =>
        Model.StackName.HostnameOf($"{labels?.GetValueOrDefault(Namespace)}_{service}");

    internal static Dictionary<string, string?> With(string stack, IReadOnlyDictionary<string, string?>? labels) =>
        new(labels ?? new Dictionary<string, string?>(), StringComparer.Ordinal) { [Namespace] = stack };
}
