using System.Buffers;
using System.Text.Json;
using System.Text.RegularExpressions;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Logs.Forwarding;
using Swarm.Engine.Records;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>
/// Selects the labels and variables that are added to each log record, and that `docker logs --details` shows.
/// </summary>
internal static class LogAttributes
{
    /// <summary>Bytes that may be added to each log record.</summary>
    private const int MaximumSize = 16 * 1024;
    private static readonly TimeSpan PatternTime = TimeSpan.FromSeconds(1);

    /// <summary>Returns the attributes as a JSON object, or `null` if none were requested.</summary>
    /// <exception cref="EngineException">400: the attributes are too long.</exception>
    public static byte[]? Of(ContainerRecord record, LogConfig log)
    {
        var chosen = Chosen(record, log.Config ?? []);
        if (log.Config?.GetValueOrDefault("tag") is { Length: > 0 } tag)
        {
            chosen["tag"] = Tag(tag, record);
        }

        return chosen.Count == 0 ? null : Json(chosen);
    }

    /// <summary>Describes the container to the target of a forwarding log driver.</summary>
    public static LogSource Source(ContainerRecord record, LogConfig log) =>
        new(
            record,
            log.Config?.GetValueOrDefault("tag") is { Length: > 0 } tag ? Tag(tag, record) : record.ShortId(),
            Chosen(record, log.Config ?? [])
        );

    private static SortedDictionary<string, string> Chosen(ContainerRecord record, Dictionary<string, string> options)
    {
        var chosen = new SortedDictionary<string, string>(StringComparer.Ordinal);
        Choose(record.Config.Labels ?? [], "labels");
        Choose(Variables(record.Config.Env ?? []), "env");
        return chosen;

        void Choose(Dictionary<string, string> from, string option)
        {
            var names = (options.GetValueOrDefault(option) ?? "").Split(
                ',',
                StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
            );
            var pattern = options.GetValueOrDefault(option + "-regex") is { Length: > 0 } text ? Pattern(text) : null;
            foreach (var (name, value) in from.Where(pair => names.Contains(pair.Key) || pattern?.IsMatch(pair.Key) == true))
            {
                chosen[name] = value;
            }
        }
    }

    /// <exception cref="EngineException">400: the regular expression is invalid.</exception>
    public static Regex Pattern(string text)
    {
        try
        {
            return new Regex(GoPattern.Translate(text), RegexOptions.NonBacktracking, PatternTime);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new EngineException(400, $"invalid pattern \"{text}\": {e.Message}", e);
        }
    }

    private static Dictionary<string, string> Variables(IReadOnlyList<string> environment)
    {
        var variables = new Dictionary<string, string>();
        foreach (var pair in environment.Select(entry => entry.Split('=', 2)).Where(pair => pair.Length == 2))
        {
            variables[pair[0]] = pair[1];
        }

        return variables;
    }

    /// <summary>Expands the common fields of Docker's tag template. Other text is kept unchanged.</summary>
    private static string Tag(string template, ContainerRecord record) =>
        template
            .Replace("{{.ID}}", record.ShortId(), StringComparison.Ordinal)
            .Replace("{{.FullID}}", record.Id, StringComparison.Ordinal)
            .Replace("{{.Name}}", record.Name, StringComparison.Ordinal)
            .Replace("{{.ImageName}}", record.Config.Image ?? "", StringComparison.Ordinal)
            .Replace("{{.ImageFullID}}", record.ImageId, StringComparison.Ordinal)
            .Replace("{{.DaemonName}}", "docker", StringComparison.Ordinal);

    private static byte[] Json(SortedDictionary<string, string> chosen)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer))
        {
            writer.WriteStartObject();
            foreach (var (name, value) in chosen)
            {
                writer.WriteString(name, value);
            }

            writer.WriteEndObject();
        }

        return buffer.WrittenCount <= MaximumSize
            ? buffer.WrittenSpan.ToArray()
            : throw EngineException.BadRequest(
                $"the labels and variables in log records have {buffer.WrittenCount} bytes, the maximum is {MaximumSize}: "
                    + "select fewer with --log-opt"
            );
    }
}
