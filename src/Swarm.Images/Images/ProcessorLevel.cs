namespace Swarm.Images.Images;

/// <summary>
/// The level of an x86-64 processor (System V ABI, "Micro-Architecture Levels"). Images of higher levels end with an illegal
/// instruction.
/// </summary>
internal static class ProcessorLevel
{
    private const string CpuInfo = "/proc/cpuinfo";

    /// <summary>The features that each level adds, from v2, by the kernel's names. `abm` is LZCNT.</summary>
    private static readonly string[][] Added =
    [
        ["cx16", "lahf_lm", "pni", "popcnt", "sse4_1", "sse4_2", "ssse3"],
        ["abm", "avx", "avx2", "bmi1", "bmi2", "f16c", "fma", "movbe"],
        ["avx512bw", "avx512cd", "avx512dq", "avx512f", "avx512vl"],
    ];

    /// <summary>Returns v2 to v4 for this machine, or an empty string for the baseline and for other architectures.</summary>
    public static string Read() =>
        ImagePull.Architecture == "amd64" && File.Exists(CpuInfo)
            ? Of(File.ReadLines(CpuInfo).FirstOrDefault(line => line.StartsWith("flags", StringComparison.Ordinal)) ?? "")
            : "";

    /// <param name="flags">The line of /proc/cpuinfo with the processor's features.</param>
    public static string Of(string flags)
    {
        var features = flags.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries).ToHashSet();
        var levels = Added.TakeWhile(features.IsSupersetOf).Count();
        return levels == 0 ? "" : $"v{levels + 1}";
    }
}
