using System.Globalization;
using System.Text;

namespace Swarm.Engine.Shim;

/// <summary>
/// The program that a shim runs, and its settings. The daemon sends it as plain arguments, so that the shim needs no
/// JSON parser.
/// </summary>
internal sealed record ShimOptions
{
    /// <summary>
    /// The shim's folder on volatile storage, with the OCI bundle, the shim's socket and files about the run.
    /// </summary>
    public required string Bundle { get; init; }

    /// <summary>Id of the container in the runtime.</summary>
    public required string Id { get; init; }

    /// <summary>Path of the OCI runtime.</summary>
    public required string Runtime { get; init; }

    /// <summary>
    /// Descriptor of a sealed copy of the runtime, which is run instead of the file; `null` if there is none.
    /// </summary>
    public int? RuntimeCopy { get; init; }

    /// <summary>Arguments of the runtime that precede the shim's own.</summary>
    public IReadOnlyList<string> RuntimeArguments { get; init; } = [];

    /// <summary>The runtime's --root.</summary>
    public required string RuntimeRoot { get; init; }
    public bool Tty { get; init; }

    /// <summary>Whether clients can write to the process's standard input, which is /dev/null otherwise.</summary>
    public bool Stdin { get; init; }

    /// <summary>Whether the process's input ends with that of the first client.</summary>
    public bool StdinOnce { get; init; }

    /// <summary>Path of the log, in json-file format; empty for no log.</summary>
    public string Log { get; init; } = "";

    /// <summary>Size in bytes at which the log is rotated; 0 for no rotation.</summary>
    public long LogMaximumSize { get; init; }

    /// <summary>Maximum number of log files, at least 1.</summary>
    public int LogMaximumFiles { get; init; } = 1;

    /// <summary>Path of gzip(1), which compresses rotated files; empty for no compression.</summary>
    public string LogCompressor { get; init; } = "";

    /// <summary>
    /// Path of a file with a JSON object that is added to each log record; empty for none. A file keeps possibly secret
    /// values out of the process list.
    /// </summary>
    public string LogAttributes { get; init; } = "";

    /// <summary>Path of the durable exit record; empty if only clients are notified of the exit.</summary>
    public string ExitFile { get; init; } = "";

    /// <summary>Path of the cgroup's file with an "oom_kill N" line; empty if unknown.</summary>
    public string OomFile { get; init; } = "";

    /// <summary>
    /// Path of the container's cgroup, which lets the shim delete the container without the runtime; empty if the
    /// runtime has to do it.
    /// </summary>
    public string Cgroup { get; init; } = "";

    /// <summary>
    /// OCI process file of an additional process in container <see cref="Id"/>; empty to start the container itself.
    /// </summary>
    public string ExecProcess { get; init; } = "";

    /// <summary>Owner of the process's pipes, who can then reopen them as /dev/stdout; `null` for root.</summary>
    public (uint Uid, uint Gid)? StreamOwner { get; init; }

    public bool IsExec => ExecProcess.Length > 0;

    /// <summary>Returns the arguments in UTF-8, separated by zero bytes.</summary>
    public byte[] ToPayload() => Encoding.UTF8.GetBytes(string.Join('\0', ToArguments()));

    /// <exception cref="ArgumentException">See <see cref="Parse(IReadOnlyList{string})"/>.</exception>
    public static ShimOptions Parse(ReadOnlySpan<byte> payload) => Parse(Encoding.UTF8.GetString(payload).Split('\0'));

    public IReadOnlyList<string> ToArguments()
    {
        List<string> arguments = ["--bundle", Bundle, "--id", Id, "--runtime", Runtime, "--runtime-root", RuntimeRoot];
        AddFlag("--tty", Tty);
        AddFlag("--stdin", Stdin);
        AddFlag("--stdin-once", StdinOnce);
        AddText("--log", Log);
        AddText("--log-max-size", LogMaximumSize == 0 ? "" : LogMaximumSize.ToString(CultureInfo.InvariantCulture));
        AddText("--log-max-files", LogMaximumFiles == 1 ? "" : LogMaximumFiles.ToString(CultureInfo.InvariantCulture));
        AddText("--log-compressor", LogCompressor);
        AddText("--log-attributes", LogAttributes);
        AddText("--runtime-copy", RuntimeCopy?.ToString(CultureInfo.InvariantCulture) ?? "");
        foreach (var argument in RuntimeArguments)
        {
            AddText("--runtime-argument", argument);
        }

        AddText("--exit-file", ExitFile);
        AddText("--oom-file", OomFile);
        AddText("--cgroup", Cgroup);
        AddText("--exec", ExecProcess);
        AddText("--stream-owner", StreamOwner is { } owner ? string.Create(CultureInfo.InvariantCulture, $"{owner.Uid}:{owner.Gid}") : "");
        return arguments;

        void AddFlag(string name, bool value)
        {
            if (value)
            {
                arguments.Add(name);
            }
        }

        void AddText(string name, string value)
        {
            if (value.Length > 0)
            {
                arguments.Add(name);
                arguments.Add(value);
            }
        }
    }

    /// <exception cref="ArgumentException">An argument is unknown or missing, or has no value. The message is a line
    /// for the user.</exception>
    public static ShimOptions Parse(IReadOnlyList<string> arguments)
    {
        var options = new ShimOptions
        {
            Bundle = "",
            Id = "",
            Runtime = "",
            RuntimeRoot = "",
        };
        for (var i = 0; i < arguments.Count; i++)
        {
            var name = arguments[i];
            options = name switch
            {
                "--tty" => options with { Tty = true },
                "--stdin" => options with { Stdin = true },
                "--stdin-once" => options with { StdinOnce = true },
                "--bundle" => options with { Bundle = Value() },
                "--id" => options with { Id = Value() },
                "--runtime" => options with { Runtime = Value() },
                "--runtime-copy" => options with { RuntimeCopy = int.Parse(Value(), CultureInfo.InvariantCulture) },
                "--runtime-root" => options with { RuntimeRoot = Value() },
                "--log" => options with { Log = Value() },
                "--log-max-size" => options with { LogMaximumSize = long.Parse(Value(), CultureInfo.InvariantCulture) },
                "--log-max-files" => options with { LogMaximumFiles = int.Parse(Value(), CultureInfo.InvariantCulture) },
                "--log-compressor" => options with { LogCompressor = Value() },
                "--log-attributes" => options with { LogAttributes = Value() },
                "--runtime-argument" => options with { RuntimeArguments = [.. options.RuntimeArguments, Value()] },
                "--exit-file" => options with { ExitFile = Value() },
                "--oom-file" => options with { OomFile = Value() },
                "--cgroup" => options with { Cgroup = Value() },
                "--exec" => options with { ExecProcess = Value() },
                "--stream-owner" => options with { StreamOwner = Owner(Value().Split(':')) },
                _ => throw new ArgumentException($"shim: unknown argument {name}"),
            };

            static (uint, uint) Owner(string[] ids) =>
                (uint.Parse(ids[0], CultureInfo.InvariantCulture), uint.Parse(ids[1], CultureInfo.InvariantCulture));

            string Value() => ++i < arguments.Count ? arguments[i] : throw new ArgumentException($"shim: {name} needs a value");
        }

        return options.Bundle.Length > 0 && options.Id.Length > 0 && options.Runtime.Length > 0 && options.RuntimeRoot.Length > 0
            ? options
            : throw new ArgumentException("shim: --bundle, --id, --runtime and --runtime-root are required");
    }
}
