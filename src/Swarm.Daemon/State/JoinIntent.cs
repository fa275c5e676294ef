using System.Security.Cryptography;
using System.Text;
using Swarm.Api;
using Swarm.Linux;

namespace Swarm.Daemon.State;

/// <summary>
/// Records a manager's join until its success is reported, so that the same request can wait for it again. The file has only a digest,
/// because the token is a secret.
/// </summary>
internal static class JoinIntent
{
    internal const string FileName = "joining";

    internal static void Save(string directory, SwarmJoin request) => DurableFile.Write(PathIn(directory), DigestOf(request));

    internal static bool Matches(string directory, SwarmJoin request) =>
        File.Exists(PathIn(directory)) && File.ReadAllBytes(PathIn(directory)).AsSpan().SequenceEqual(DigestOf(request));

    internal static void Delete(string directory) => File.Delete(PathIn(directory));

    private static byte[] DigestOf(SwarmJoin request) =>
        SHA256.HashData(
            Encoding.UTF8.GetBytes(
                string.Join('\n', request.JoinToken, request.ListenAddress, request.AdvertiseAddress, request.DataPathAddress)
            )
        );

    private static string PathIn(string directory) => Path.Combine(directory, FileName);
}
