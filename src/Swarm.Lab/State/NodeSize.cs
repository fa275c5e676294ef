using System.Globalization;
using Swarm.Engine;

namespace Swarm.Lab.State;

/// <summary>The processors and memory of a node, which it reports and is held to. <c>null</c> stands for all of this machine's.</summary>
public sealed record NodeSize(double? Cpus, long? MemoryBytes)
{
    private const double MinCpus = 0.1,
        MaxCpus = Lab.MaxCpuPercent / 100;

    /// <summary>The daemon and a small container need this much.</summary>
    private const long MinMemory = 128 << 20;

    /// <param name="cpus">A number such as 0.5.</param>
    /// <param name="memory">A size such as 512m.</param>
    /// <returns><c>null</c> if neither is given.</returns>
    /// <exception cref="LabException">A value is invalid.</exception>
    public static NodeSize? Parse(string? cpus, string? memory)
    {
        var size = new NodeSize(null, null);
        if (cpus is not null)
        {
            var isNumber = double.TryParse(cpus, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var count);
            size = size with { Cpus = isNumber ? count : double.NaN };
        }

        if (memory is not null)
        {
            size = size with { MemoryBytes = ByteSize.TryParse(memory, out var bytes) ? bytes : 0 };
        }

        return cpus is null && memory is null ? null : size.Checked();
    }

    /// <exception cref="LabException">A value is out of range.</exception>
    public NodeSize Checked() =>
        this switch
        {
            { Cpus: not (null or (>= MinCpus and <= MaxCpus)) } => throw new LabException(
                FormattableString.Invariant($"the CPUs of a node must be a number from {MinCpus} to {MaxCpus}")
            ),
            { MemoryBytes: < MinMemory } => throw new LabException($"the memory of a node must be a size of at least {MinMemory >> 20}m"),
            _ => this,
        };
}
