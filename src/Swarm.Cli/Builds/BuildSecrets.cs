using System.Text;

namespace Swarm.Cli.Builds;

/// <summary>Reads --secret. Each file is read once, when a step first needs it, because a pipe has its content only once.</summary>
/// <param name="known">The files that have been read already, by their full paths.</param>
internal sealed class BuildSecrets(IReadOnlyDictionary<string, byte[]>? known = null)
{
    /// <summary>Maximum size of a secret in bytes, the same as in buildx.</summary>
    private const int MaxSize = 500 * 1024;

    private readonly Dictionary<string, Lazy<byte[]>> _files = [];

    /// <summary>Returns functions that read the secrets, by id.</summary>
    /// <exception cref="CommandException">A secret has no id, or its file does not exist or is too large.</exception>
    public Dictionary<string, Func<byte[]>> Parse(IEnumerable<string> secrets)
    {
        var found = new Dictionary<string, Func<byte[]>>();
        foreach (var text in secrets)
        {
            var fields = FlagFields.Parse(text, "id", "type", "src", "source", "env");
            var id = fields.GetValueOrDefault("id") is { Length: > 0 } given ? given : throw new CommandException("secret missing ID");
            var file = fields.GetValueOrDefault("src") ?? fields.GetValueOrDefault("source");
            var variable = fields.GetValueOrDefault("env");
            switch (fields.GetValueOrDefault("type"))
            {
                case null or "file":
                    break;
                case "env":
                    variable ??= file;
                    file = null;
                    break;
                case var other:
                    throw new CommandException($"unsupported secret type \"{other}\": use file or env");
            }

            // An id alone names a variable or, without one, a file.
            variable ??= file is null && Environment.GetEnvironmentVariable(id) is not null ? id : null;
            found[id] = variable is not null
                ? () => Encoding.UTF8.GetBytes(Environment.GetEnvironmentVariable(variable) ?? "")
                : Of(id, file ?? id);
        }

        return found;
    }

    private Func<byte[]> Of(string id, string file)
    {
        if (known?.GetValueOrDefault(file) is { } read)
        {
            return () => read;
        }

        var info = new FileInfo(file);
        if (!info.Exists)
        {
            throw new CommandException($"failed to stat {file}: no such file or directory");
        }

        if (info.Length > MaxSize)
        {
            throw new CommandException($"secret {id} too big: the maximum is 500KB");
        }

        _files.TryAdd(info.FullName, new(() => Read(info.FullName)));
        var content = _files[info.FullName];
        return () => content.Value;
    }

    private static byte[] Read(string path)
    {
        // A pipe has no length and may have no end. One byte too many makes the daemon refuse the secret.
        using var input = File.OpenRead(path);
        var content = new byte[MaxSize + 1];
        return content[..input.ReadAtLeast(content, content.Length, throwOnEndOfStream: false)];
    }
}
