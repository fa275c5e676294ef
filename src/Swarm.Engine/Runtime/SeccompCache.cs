using System.Security.Cryptography;
using System.Text.Json;
using Swarm.Engine.Security;
using Swarm.Linux;

namespace Swarm.Engine.Runtime;

/// <summary>
/// Caches compiled seccomp filters, which take more than half of crun's start (27 ms instead of 12). crun leaves the
/// compiled filter in its state folder. It is stored by the hash of its profile and passed to later containers, if
/// their runtime can take it (<see cref="RuntimeRelease.TakesCompiledSeccomp"/>).
/// </summary>
/// <param name="notKept">Called when a filter cannot be stored, which only makes later starts slower.</param>
internal sealed class SeccompCache(string folder, string runtimeState, Action<IOException> notKept)
{
    public const string Annotation = "run.oci.seccomp_bpf_data";
    private const string RuntimeFile = "seccomp.bpf";

    private readonly Lock _harvesting = new();

    /// <summary>Returns the default profile for a set of capabilities, and its compiled filter if it is cached.</summary>
    public (string Key, OciSeccomp Profile, string? Compiled) Get(IReadOnlySet<string> capabilities) =>
        Get(ToOci(SeccompProfile.For(capabilities)));

    /// <summary>Returns a user's profile with its compiled filter if it is cached.</summary>
    public (string Key, OciSeccomp Profile, string? Compiled) Get(OciSeccomp profile)
    {
        var key = Convert.ToHexStringLower(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(profile, OciJson.Default.OciSeccomp)));
        var file = FileOf(key);
        return (key, profile, File.Exists(file) ? Convert.ToBase64String(File.ReadAllBytes(file)) : null);
    }

    /// <summary>
    /// Stores the filter that the runtime compiled during a start. The container is already running, so a failure here
    /// must not affect it.
    /// </summary>
    public void Harvest(string key, string runtimeId)
    {
        // The first containers of a node often start at the same time, with the same filter.
        lock (_harvesting)
        {
            try
            {
                var compiled = Path.Combine(runtimeState, runtimeId, RuntimeFile);
                if (File.Exists(compiled) && !File.Exists(FileOf(key)))
                {
                    Directory.CreateDirectory(folder);
                    DurableFile.Write(FileOf(key), File.ReadAllBytes(compiled));
                }
            }
            catch (IOException e)
            {
                notKept(e);
            }
        }
    }

    private string FileOf(string key) => Path.Combine(folder, key + ".bpf");

    private static OciSeccomp ToOci(SeccompProfile profile) =>
        new(
            profile.DefaultAction,
            profile.DefaultErrnoRet,
            profile.Architectures,
            [
                .. profile.Rules.Select(rule => new OciSyscall(
                    rule.Names,
                    rule.Action,
                    rule.ErrnoRet,
                    rule.Arguments.IsEmpty
                        ? null
                        : [.. rule.Arguments.Select(a => new OciSyscallArgument(a.Index, a.Value, a.ValueTwo, a.Operation))]
                )),
            ]
        );
}
