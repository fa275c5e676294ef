using System.Runtime.InteropServices;
using Swarm.Linux;

namespace Swarm.Cli.Sessions;

/// <summary>The version of this client, in the format that scripts expect.</summary>
internal static class ClientVersion
{
    /// <summary>The newest version of the Engine API that the client speaks.</summary>
    public const string Api = "1.51";

    public static string Of(Session session) =>
        session.IsDocker ? Swarm.Api.Wire.DockerRelease.Of(ProgramVersion.Current.Text) : ProgramVersion.Current.Text;

    /// <summary>The processor architecture in Go's notation, such as amd64.</summary>
    public static string Architecture { get; } =
        RuntimeInformation.ProcessArchitecture switch
        {
            System.Runtime.InteropServices.Architecture.X64 => "amd64",
            System.Runtime.InteropServices.Architecture.Arm64 => "arm64",
            var other => other.ToString().ToLowerInvariant(),
        };

    public static string Describe(Session session) =>
        $"{(session.IsDocker ? "Docker" : "swarm")} version {Of(session)}, build {ProgramVersion.Current.Commit}";
}
