using System.Collections.Immutable;
using Swarm.Engine.Configuration;

namespace Swarm.Daemon.Options;

/// <summary>Registers the built-in runtimes and the configured ones.</summary>
internal static class RuntimeSettings
{
    private const string SearchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    private const string Crun = "crun",
        Runc = "runc",
        Shim = "io.containerd.runc.v2";

    /// <summary>Names that the configuration cannot redefine, as in Docker.</summary>
    private static readonly string[] Reserved = [Runc, Shim];

    /// <exception cref="FlagException">A runtime does not exist, or its name is already in use.</exception>
    public static (string Default, ImmutableSortedDictionary<string, RuntimeProgram> Programs) Read(
        FlagValues values,
        IReadOnlyDictionary<string, RuntimeDefinition> file
    )
    {
        var programs = ImmutableSortedDictionary.CreateBuilder<string, RuntimeProgram>(StringComparer.Ordinal);
        var (crun, runc) = (Find(Crun), Find(Runc));
        Register(Crun, crun ?? runc);
        Register(Runc, runc ?? crun);
        Register(Shim, runc ?? crun);
        var fromFlags = values
            .All("add-runtime")
            .Select(text => text.Split('=', 2))
            .Select(pair => (Name: pair[0].Trim(), Definition: new RuntimeDefinition(pair[1].Trim(), [])));
        var defined = new HashSet<string>();
        foreach (var (name, definition) in file.Select(pair => (pair.Key, pair.Value)).Concat(fromFlags))
        {
            if (Reserved.Contains(name))
            {
                throw new FlagException($"runtime name '{name}' is reserved");
            }

            if (!defined.Add(name))
            {
                throw new FlagException($"runtime '{name}' was already defined");
            }

            var path = definition.Program.Contains('/', StringComparison.Ordinal)
                ? Path.GetFullPath(definition.Program)
                : Find(definition.Program);
            programs[name] = new RuntimeProgram(
                path is not null && File.Exists(path)
                    ? path
                    : throw new FlagException($"runtime {name}: {definition.Program} not found (search path: {SearchPath})"),
                definition.Arguments
            );
        }

        return (Default(values.Given("default-runtime") ?? values.Given("runtime") ?? Crun, programs), programs.ToImmutable());

        void Register(string name, string? path)
        {
            if (path is not null)
            {
                programs[name] = new RuntimeProgram(path, []);
            }
        }
    }

    /// <summary>Returns the name of the default runtime. A program's name or path is accepted, too, and registered.</summary>
    private static string Default(string requested, ImmutableSortedDictionary<string, RuntimeProgram>.Builder programs)
    {
        if (programs.ContainsKey(requested))
        {
            return requested;
        }

        var path = requested.Contains('/', StringComparison.Ordinal) ? Path.GetFullPath(requested) : Find(requested);
        if (path is null || !File.Exists(path))
        {
            throw new FlagException(
                requested is Crun or Runc
                    ? $"no OCI runtime found: install crun (search path: {SearchPath}), or use --add-runtime and --default-runtime"
                    : $"specified default runtime '{requested}' does not exist"
            );
        }

        programs[Path.GetFileName(path)] = new RuntimeProgram(path, []);
        return Path.GetFileName(path);
    }

    private static string? Find(string name) =>
        SearchPath.Split(':').Select(folder => Path.Combine(folder, name)).FirstOrDefault(File.Exists);
}
