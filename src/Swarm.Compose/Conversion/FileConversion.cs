using System.Buffers;
using System.Text;
using Swarm.Api.Wire;
using Swarm.Compose.Loading;
using Swarm.Compose.Tree;

namespace Swarm.Compose.Conversion;

/// <summary>
/// Converts secrets and configs. Their content comes from a file, an environment variable or, for configs, the compose file.
/// </summary>
internal static class FileConversion
{
    /// <summary>r--r--r--.</summary>
    private const uint DefaultMode = 0b100_100_100;

    internal static IReadOnlyList<StackFile> Convert(string kind, ConversionContext context) =>
        [.. context.All(kind).Select(one => One(kind, one.Key, one.Section, context))];

    internal static IReadOnlyList<SecretReference>? Secrets(Section service, ConversionContext context)
    {
        var references = References("secrets", service, context)
            .Select(one => new SecretReference { SecretName = one.Source, File = one.File })
            .ToList();
        return references.Count == 0 ? null : references;
    }

    internal static IReadOnlyList<ConfigReference>? Configs(Section service, ConversionContext context)
    {
        var references = References("configs", service, context)
            .Select(one => new ConfigReference { ConfigName = one.Source, File = one.File })
            .ToList();
        return references.Count == 0 ? null : references;
    }

    private static IEnumerable<(string Source, FileTarget File)> References(string kind, Section service, ConversionContext context)
    {
        foreach (var reference in service.Maps(kind))
        {
            var source = reference.Text("source") ?? throw reference.Error("source is missing");
            if (context.Find(kind, source) is null)
            {
                throw reference.Error($"undefined {kind[..^1]} '{source}'");
            }

            var file = new FileTarget
            {
                Name = reference.Text("target") ?? source,
                UID = reference.Text("uid") ?? "0",
                GID = reference.Text("gid") ?? "0",
                Mode = reference.Mode("mode") ?? DefaultMode,
            };
            reference.End();
            yield return (source, file);
        }
    }

    private static StackFile One(string kind, string key, Section section, ConversionContext context)
    {
        var (name, isExternal) = context.NameOf(key, section);
        section.Reject("driver", "secret drivers are not supported: use file or environment");
        section.Reject("driver_opts", "secret drivers are not supported: use file or environment");
        var labels = StackLabels.With(context.Stack, NetworkConversion.LabelsOf(section));
        labels[StackLabels.Key] = key;
        var templating = section.Text("template_driver") is { } driver ? new Driver { Name = driver } : null;
        var (path, variable, content) = (
            section.Text("file"),
            section.Text("environment"),
            kind == "configs" ? section.Text("content") : null
        );
        section.End();
        if (isExternal)
        {
            ConversionContext.WarnIfExternal(section);
            return path is null && variable is null && content is null
                ? new StackFile(key, name, null, labels, null)
                : throw section.Error($"an external {kind[..^1]} cannot define content");
        }

        if (new[] { path, variable, content }.Count(source => source is not null) != 1)
        {
            throw section.Error($"exactly one of file, {(kind == "configs" ? "content, " : "")}environment and external: true is required");
        }

        var limit = kind == "secrets" ? Model.Secret.SizeLimit : Model.Config.SizeLimit;
        var data = path is null
            ? Encoding.UTF8.GetBytes(content ?? Variable(variable!, section, context))
            : LoadOnce(path, limit, section, context, kind == "secrets" ? context.SecretFiles : []);
        if (data.Length >= limit)
        {
            throw section.Error($"{path ?? variable ?? "content"} is larger than {limit - 1} bytes");
        }

        return new StackFile(key, name, data, labels, templating);
    }

    private static byte[] LoadOnce(string path, int limit, Section section, ConversionContext context, Dictionary<string, byte[]> read)
    {
        var full = ComposePaths.Absolute(context.Folder, path);
        if (!read.TryGetValue(full, out var content))
        {
            content = read[full] = Load(full, limit, section, context);
        }

        return content;
    }

    /// <summary>Does not read a file to its end once it has reached the limit.</summary>
    private static byte[] Load(string path, int limit, Section section, ConversionContext context)
    {
        context.Budget.Open(section.At);
        var buffer = ArrayPool<byte>.Shared.Rent(limit);
        try
        {
            using var file = File.OpenRead(path);
            var length = file.ReadAtLeast(buffer, limit, throwOnEndOfStream: false);

            // A character takes two bytes.
            context.Budget.AddText(length / 2, section.At);
            return buffer[..length];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw section.Error(e.Message);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static string Variable(string name, Section section, ConversionContext context) =>
        context.Variables(name) ?? throw section.Error($"the environment variable {name} is not set");
}
