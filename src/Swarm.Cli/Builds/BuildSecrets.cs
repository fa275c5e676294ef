using System.Text;

namespace Swarm.Cli.Builds;

/// <summary>Reads --secret.</summary>
internal static class BuildSecrets
{
    /// <summary>Maximum size of a secret in bytes, the same as in buildx.</summary>
    private const int MaxSize = 500 * 1024;

    /// <summary>Returns functions that read the secrets, by id.</summary>
    /// <exception cref="CommandException">A secret has no id, or its file does not exist or is too large.</exception>
    public static Dictionary<string, Func<byte[]>> Parse(IEnumerable<string> secrets)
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

    private static Func<byte[]> Of(string id, string file)
    {
        var info = new FileInfo(file);
        if (!info.Exists)
        {
            throw new CommandException($"failed to stat {file}: no such file or directory");
        }

        if (info.Length > MaxSize)
        {
            throw new CommandException($"secret {id} too big: the maximum is 500KB");
        }

        return () =>
        {
            // A pipe has no length and may have no end. One byte too many makes the daemon refuse the secret.
            using var input = File.OpenRead(info.FullName);
            var content = new byte[MaxSize + 1];
            return content[..input.ReadAtLeast(content, content.Length, throwOnEndOfStream: false)];
        };
    }
}
