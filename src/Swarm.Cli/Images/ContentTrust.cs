namespace Swarm.Cli.Images;

/// <summary>Signatures of Docker Content Trust are neither checked nor made, so a command that would need them is refused.</summary>
internal sealed class ContentTrust(FlagSet flags)
{
    private readonly Flag<bool> _isDisabled = flags.Add(
        new Flag<bool>("disable-content-trust", null, "", "", false, (_, text) => Values.Boolean(text)) { IsHidden = true }
    );

    private static bool IsRequested =>
        GlobalOptions.Variable("DOCKER_CONTENT_TRUST") is not (null or "0" or "f" or "F" or "false" or "False" or "FALSE");

    /// <param name="image">A name with a digest needs no signature.</param>
    /// <exception cref="CommandException">The flag or the environment asks for signatures.</exception>
    public void Check(string image = "") => Refuse(_isDisabled.IsSet ? !_isDisabled.Value : IsRequested, image);

    /// <inheritdoc cref="Check"/>
    public static void CheckEnvironment(string image) => Refuse(IsRequested, image);

    private static void Refuse(bool isRequested, string image)
    {
        if (isRequested && !image.Contains('@'))
        {
            throw new CommandException("content trust is not supported: unset DOCKER_CONTENT_TRUST, or name the image by its digest");
        }
    }
}
