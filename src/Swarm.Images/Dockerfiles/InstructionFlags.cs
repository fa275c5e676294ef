namespace Swarm.Images.Dockerfiles;

/// <summary>Parses the flags of an instruction: --name=value.</summary>
public static class InstructionFlags
{
    /// <summary>Returns all values of a flag that may be repeated.</summary>
    public static IEnumerable<string> All(Instruction instruction, string name) =>
        instruction.Flags.Where(flag => flag.StartsWith($"--{name}=", StringComparison.Ordinal)).Select(flag => flag[(name.Length + 3)..]);

    /// <summary>Returns the stages and images that an instruction copies or mounts files from.</summary>
    public static IEnumerable<string> Sources(Instruction instruction) =>
        All(instruction, "from")
            .Concat(
                All(instruction, "mount")
                    .SelectMany(mount => mount.Split(','))
                    .Where(field => field.StartsWith("from=", StringComparison.Ordinal))
                    .Select(field => field[5..])
            );

    /// <exception cref="EngineException">400: unknown or repeated flag, or missing value.</exception>
    public static IReadOnlyDictionary<string, string> Read(Instruction instruction, params ReadOnlySpan<string> allowed)
    {
        var flags = new Dictionary<string, string>();
        foreach (var flag in instruction.Flags)
        {
            var equals = flag.IndexOf('=');
            var name = (equals < 0 ? flag : flag[..equals])[2..];
            if (!allowed.Contains(name))
            {
                throw DockerfileReader.ErrorAt(instruction.Line, $"unknown flag: --{name}{Suggestion.For(name, allowed)}");
            }

            if (equals < 0 && !IsSwitch(name))
            {
                throw DockerfileReader.ErrorAt(instruction.Line, $"missing a value on flag: --{name}");
            }

            if (!flags.TryAdd(name, equals < 0 ? "true" : flag[(equals + 1)..]) && name is not ("mount" or "exclude"))
            {
                throw DockerfileReader.ErrorAt(instruction.Line, $"duplicate flag specified: {name}");
            }
        }

        return flags;
    }

    /// <summary>Returns the value of a boolean flag; <c>null</c> if it is not set.</summary>
    /// <exception cref="EngineException">400: the value is not a boolean.</exception>
    public static bool? IsOn(IReadOnlyDictionary<string, string> flags, string name) =>
        !flags.TryGetValue(name, out var value) ? null
        : bool.TryParse(value, out var on) ? on
        : throw EngineException.BadRequest($"expecting boolean value for flag {name}, not: {value}");

    private static bool IsSwitch(string name) => name is "link" or "parents" or "unpack" or "keep-git-dir";
}
