using System.Collections.Immutable;
using System.Globalization;
using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using YamlDotNet.RepresentationModel;

namespace Swarm.Engine.Devices;

/// <summary>Parses CDI files in YAML, and thus also in JSON.</summary>
internal static partial class CdiReader
{
    /// <summary>Maximum size of a CDI file in bytes.</summary>
    private const int MaximumSize = 1 << 20;

    private const int MaxDepth = 64;

    /// <summary>Maximum number of values and of their characters together, after aliases are resolved.</summary>
    private const int MaxResolved = 2 * MaximumSize;

    private static readonly string[] SupportedEdits = ["env", "deviceNodes", "mounts", "hooks", "additionalGids"];
    private static readonly string[] HookNames =
    [
        "prestart",
        "createRuntime",
        "createContainer",
        "startContainer",
        "poststart",
        "poststop",
    ];

    /// <exception cref="InvalidDataException">Not a valid CDI file. The message is a single line.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static CdiSpec Read(string path)
    {
        Require(new FileInfo(path).Length <= MaximumSize, $"larger than {MaximumSize} bytes");
        try
        {
            var text = File.ReadAllText(path);
            CheckSize(text);
            var stream = new YamlStream();
            stream.Load(new StringReader(text));
            Require(stream.Documents.Count == 1, "expected a single YAML document");
            return Spec(path, Map(stream.Documents[0].RootNode, "the file"));
        }
        catch (Exception e) when (e is YamlException or ArgumentException or InvalidOperationException)
        {
            throw new InvalidDataException($"failed to parse CDI spec: {e.Message}", e);
        }
    }

    /// <summary>The library loads by recursion and hashes keys through their aliases, so the limits are checked on its events.</summary>
    private static void CheckSize(string text)
    {
        var parser = new Parser(new StringReader(text));
        var open = new Stack<(AnchorName Anchor, int Start)>();
        var anchors = new Dictionary<AnchorName, int>();
        var size = 0;
        while (parser.MoveNext())
        {
            var start = size;
            switch (parser.Current)
            {
                case AnchorAlias alias:
                    Require(anchors.TryGetValue(alias.Value, out var again), $"undefined alias '{alias.Value}'");
                    size += again;
                    break;
                case YamlDotNet.Core.Events.Scalar scalar:
                    size += 1 + scalar.Value.Length;
                    anchors[scalar.Anchor] = size - start;
                    break;
                case NodeEvent node:
                    anchors.Remove(node.Anchor);
                    open.Push((node.Anchor, size++));
                    break;
                case SequenceEnd or MappingEnd:
                    (var anchor, start) = open.Pop();
                    anchors[anchor] = size - start;
                    break;
            }

            if (open.Count > MaxDepth || size > MaxResolved)
            {
                throw new InvalidDataException($"exceeds the limit of {MaxDepth} levels, or of {MaxResolved} characters with its aliases");
            }
        }
    }

    private static CdiSpec Spec(string path, YamlMappingNode root)
    {
        var version = Text(root, "cdiVersion");
        Require(VersionPattern().IsMatch(version), $"invalid version \"{version}\"");
        var kind = Text(root, "kind");
        Require(KindPattern().IsMatch(kind), $"invalid kind \"{kind}\": expected vendor/class");
        var devices = Maps(root, "devices").Select(device => new CdiDevice(Text(device, "name"), Edits(device))).ToImmutableArray();
        Require(devices.Length > 0, "no devices");
        foreach (var device in devices)
        {
            Require(NamePattern().IsMatch(device.Name), $"invalid device name \"{device.Name}\"");
        }

        var duplicate = devices.GroupBy(device => device.Name).FirstOrDefault(group => group.Count() > 1);
        Require(duplicate is null, $"multiple devices with name \"{duplicate?.Key}\"");
        return new CdiSpec(path, kind, devices, Edits(root));
    }

    private static CdiEdits Edits(YamlMappingNode owner)
    {
        if (Of(owner, "containerEdits") is not { } node)
        {
            return CdiEdits.None;
        }

        var edits = Map(node, "containerEdits");
        var unknown = edits
            .Children.Keys.Select(key => Scalar(key, "a key of containerEdits"))
            .FirstOrDefault(name => !SupportedEdits.Contains(name));
        Require(unknown is null, $"containerEdits: \"{unknown}\" is not supported");
        return new CdiEdits
        {
            Environment = Texts(edits, "env"),
            DeviceNodes = [.. Maps(edits, "deviceNodes").Select(Node)],
            Mounts =
            [
                .. Maps(edits, "mounts")
                    .Select(m => new CdiMount(Text(m, "hostPath"), Text(m, "containerPath"), Optional(m, "type"), Texts(m, "options"))),
            ],
            Hooks = [.. Maps(edits, "hooks").Select(Hook)],
            AdditionalGroups = [.. Texts(edits, "additionalGids").Select(text => (uint)Number(text, "additionalGids", uint.MaxValue))],
        };
    }

    private static CdiDeviceNode Node(YamlMappingNode node)
    {
        var (type, permissions) = (Optional(node, "type"), Optional(node, "permissions"));
        Require(type is "" or "b" or "c" or "u" or "p", $"device \"{Text(node, "path")}\": invalid type \"{type}\"");
        Require(permissions.All("rwm".Contains), $"device \"{Text(node, "path")}\": invalid permissions \"{permissions}\"");
        return new CdiDeviceNode(
            Text(node, "path"),
            Optional(node, "hostPath"),
            type,
            OptionalNumber(node, "major") ?? 0,
            OptionalNumber(node, "minor") ?? 0,
            (int?)OptionalNumber(node, "fileMode"),
            permissions,
            (uint?)OptionalNumber(node, "uid"),
            (uint?)OptionalNumber(node, "gid")
        );
    }

    private static CdiHook Hook(YamlMappingNode node)
    {
        var name = Text(node, "hookName");
        Require(HookNames.Contains(name), $"invalid hook name \"{name}\"");
        return new CdiHook(name, Text(node, "path"), Texts(node, "args"), Texts(node, "env"), (int?)OptionalNumber(node, "timeout"));
    }

    private static YamlNode? Of(YamlMappingNode map, string name) =>
        map.Children.TryGetValue(new YamlScalarNode(name), out var value)
        && value is not YamlScalarNode { Value: "" or "null" or "~", Style: ScalarStyle.Plain }
            ? value
            : null;

    private static YamlMappingNode Map(YamlNode node, string what) =>
        node as YamlMappingNode ?? throw new InvalidDataException($"{what} is not a map");

    private static IEnumerable<YamlNode> Items(YamlMappingNode map, string name) =>
        Of(map, name) switch
        {
            null => [],
            YamlSequenceNode list => list.Children,
            _ => throw new InvalidDataException($"{name} is not a list"),
        };

    private static IEnumerable<YamlMappingNode> Maps(YamlMappingNode map, string name) => Items(map, name).Select(item => Map(item, name));

    private static ImmutableArray<string> Texts(YamlMappingNode map, string name) =>
        [.. Items(map, name).Select(item => Scalar(item, name))];

    private static string Text(YamlMappingNode map, string name)
    {
        var text = Optional(map, name);
        Require(text.Length > 0, $"{name} is missing");
        return text;
    }

    private static string Optional(YamlMappingNode map, string name) => Of(map, name) is { } node ? Scalar(node, name) : "";

    private static string Scalar(YamlNode node, string name)
    {
        var text = (node as YamlScalarNode)?.Value ?? throw new InvalidDataException($"{name} is not a string");
        Require(!text.Contains('\0', StringComparison.Ordinal), $"{name} contains a zero byte");
        return text;
    }

    private static long? OptionalNumber(YamlMappingNode map, string name) =>
        Of(map, name) is { } node ? Number(Scalar(node, name), name, uint.MaxValue) : null;

    /// <summary>Parses a number. Octal modes are written as 0660 or 0o660 in YAML.</summary>
    private static long Number(string text, string name, long maximum)
    {
        var isOctal = text.Length > 1 && text[0] == '0';
        try
        {
            var value = isOctal
                ? Convert.ToInt64(text.Replace("0o", "0", StringComparison.Ordinal), 8)
                : long.Parse(text, NumberStyles.None, CultureInfo.InvariantCulture);
            Require(value <= maximum, $"{name}: {text} is too large");
            return value;
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            throw new InvalidDataException($"{name}: \"{text}\" is not a number", e);
        }
    }

    private static void Require(bool valid, string message)
    {
        if (!valid)
        {
            throw new InvalidDataException(message);
        }
    }

    [GeneratedRegex(@"^v?(0\.[3-9]|1\.[0-9])\.[0-9]+\z")]
    private static partial Regex VersionPattern();

    [GeneratedRegex(@"^[A-Za-z]([A-Za-z0-9_.-]*[A-Za-z0-9])?/[A-Za-z]([A-Za-z0-9_-]*[A-Za-z0-9])?\z")]
    private static partial Regex KindPattern();

    [GeneratedRegex(@"^[A-Za-z0-9]([A-Za-z0-9_.:-]*[A-Za-z0-9])?\z")]
    private static partial Regex NamePattern();
}
