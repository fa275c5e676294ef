using System.Globalization;
using Swarm.Compose;
using Swarm.Compose.Tree;
using Swarm.Engine.Configuration;
using Swarm.Lab;
using Swarm.Lab.Members;
using Swarm.Lab.Network;
using Swarm.Lab.State;

namespace Swarm.Commands.Labs;

/// <summary>A group of links with the same quality.</summary>
/// <param name="Edges">If empty, all links of the lab.</param>
internal sealed record LabFileLinks(IReadOnlyList<(string From, string To)> Edges, LinkQuality Quality);

/// <summary>The content of a file that describes a lab. `lab up --file` reads it and `lab save` writes it.</summary>
internal sealed record LabFile
{
    private const int MaxNodes = AddressPlan.LastHost - AddressPlan.FirstHost + 1;

    public string? Name { get; init; }
    public IReadOnlyList<string> Managers { get; init; } = Names('m', 3);
    public IReadOnlyList<string> Workers { get; init; } = Names('w', 2);
    public bool Unjoined { get; init; }
    public IReadOnlyDictionary<string, NodeSize> Sizes { get; init; } = new Dictionary<string, NodeSize>();
    public long? DiskBytes { get; init; }
    public bool SeparateDisks { get; init; }
    public bool Clocks { get; init; }
    public bool Offline { get; init; }
    public bool Internet { get; init; }
    public IReadOnlyDictionary<string, string> Binaries { get; init; } = new Dictionary<string, string>();
    public IReadOnlyList<PublishedPort> Ports { get; init; } = [];
    public IReadOnlyList<BindFolder> Folders { get; init; } = [];

    /// <summary>Names of images, and absolute paths of archives.</summary>
    public IReadOnlyList<string> Images { get; init; } = [];

    /// <summary>Labels in the cluster, by node.</summary>
    public IReadOnlyDictionary<string, IReadOnlyDictionary<string, string>> Labels { get; init; } =
        new Dictionary<string, IReadOnlyDictionary<string, string>>();
    public IReadOnlyList<LabFileLinks> Links { get; init; } = [];
    public IReadOnlyList<LabStack> Stacks { get; init; } = [];

    /// <param name="path">Name of the file in messages. Relative paths in the file start at its folder.</param>
    /// <exception cref="ComposeException">The file is invalid. The message names the line.</exception>
    public static LabFile Read(string path, TextReader text)
    {
        var documents = YamlTree.Read(path, text);
        if (documents.Count != 1)
        {
            throw new ComposeException($"{path}: expected one YAML document, not {documents.Count}");
        }

        var folder = Path.GetDirectoryName(Path.GetFullPath(path))!;
        var root = new Section(documents[0], "", []);
        var file = new LabFile
        {
            Name = Parse(root, "name", LabName.Lab),
            Managers = NodesOf(root, "managers", 'm', 1) ?? Names('m', 3),
            Workers = NodesOf(root, "workers", 'w', 0) ?? Names('w', 2),
            Unjoined = root.Flag("unjoined") ?? false,
            Sizes = (root.Map("sizes")?.Entries() ?? []).ToDictionary(node => node.Name, node => SizeOf(node.Section)),
            DiskBytes = root.Bytes("disk"),
            SeparateDisks = root.Flag("separate-disks") ?? false,
            Clocks = root.Flag("clocks") ?? false,
            Offline = root.Flag("offline") ?? false,
            Internet = root.Flag("internet") ?? false,
            Binaries = PairsOf(root.Map("binaries")).ToDictionary(pair => pair.Key, pair => Path.Combine(folder, pair.Value)),
            Ports = ParseAll(root, "publish", PublishedPort.Parse),
            Folders = ParseAll(root, "mounts", text => BindFolder.Parse(Path.Combine(folder, text))),
            Images =
            [
                .. (root.Texts("images") ?? []).Select(image =>
                    File.Exists(Path.Combine(folder, image)) ? Path.Combine(folder, image) : image
                ),
            ],
            Labels = (root.Map("labels")?.Entries() ?? []).ToDictionary(node => node.Name, node => PairsOf(node.Section)),
            Links = [.. root.Maps("links").Select(LinksOf)],
            Stacks =
            [
                .. PairsOf(root.Map("stacks"))
                    .Select(stack => new LabStack(stack.Key, Path.GetFullPath(Path.Combine(folder, stack.Value)))),
            ],
        };
        root.End();
        CheckNodes(root, file);
        return file;
    }

    /// <summary>Describes a lab with the roles and labels that its nodes have now. A node outside its cluster becomes a worker.</summary>
    public static LabFile Of(LabSurvey survey)
    {
        var lab = survey.Lab;
        var roles = lab.Nodes.ToLookup(
            node => (survey.IsUnjoined ? node.Role : survey.RoleOf(node.Name)) == LabRole.Manager,
            node => node.Name
        );
        return new()
        {
            Name = lab.Name,
            Managers = [.. roles[true]],
            Workers = [.. roles[false]],
            Unjoined = survey.IsUnjoined,
            Sizes = lab.Nodes.Where(n => n.Size is not null).ToDictionary(n => n.Name, n => n.Size!),
            DiskBytes = lab.DiskBytes,
            SeparateDisks = lab.SeparateDisks,
            Clocks = lab.ClockLibrary is not null,
            Offline = !lab.Online,
            Internet = lab.Internet,
            Binaries = lab.Nodes.Where(n => n.Binary is not null).ToDictionary(n => n.Name, n => n.Binary!),
            Ports = lab.Ports,
            Folders = lab.Folders,
            Images = lab.Images,
            Labels = lab.Nodes.Select(node => (node.Name, Labels: LabelsOf(node.Name))).Where(node => node.Labels.Count > 0).ToDictionary(),
            Links = LinksOf(lab),
            Stacks = survey.IsUnjoined ? [] : lab.Stacks,
        };

        IReadOnlyDictionary<string, string> LabelsOf(string node) =>
            survey.MemberOf(node)?.Spec?.Labels?.ToDictionary(label => label.Key, label => label.Value ?? "") ?? [];
    }

    /// <summary>Returns the file as YAML, without the settings that have their default.</summary>
    public ComposeMap ToYaml()
    {
        var at = new Origin("", 0);
        return Map([
            ("name", Name is null ? null : Text(Name)),
            ("managers", NodesText(Managers, 'm')),
            ("workers", NodesText(Workers, 'w')),
            ("unjoined", Unjoined ? Plain("true") : null),
            ("sizes", Sizes.Count == 0 ? null : Map([.. Sizes.Select(node => (node.Key, (ComposeValue?)NodeSizeText(node.Value)))])),
            ("disk", DiskBytes is { } bytes ? Plain(SizeText(bytes)) : null),
            ("separate-disks", SeparateDisks ? Plain("true") : null),
            ("clocks", Clocks ? Plain("true") : null),
            ("offline", Offline ? Plain("true") : null),
            ("internet", Internet ? Plain("true") : null),
            ("binaries", Pairs(Binaries)),
            ("publish", List(Ports.Select(port => port.ToString()))),
            ("mounts", List(Folders.Select(folder => folder.ToString()))),
            ("images", List(Images)),
            ("labels", Labels.Count == 0 ? null : Map([.. Labels.Select(node => (node.Key, Pairs(node.Value)))])),
            ("links", Links.Count == 0 ? null : new ComposeList([.. Links.Select(LinksText)], at)),
            ("stacks", Pairs(Stacks.ToDictionary(stack => stack.Name, stack => stack.File))),
        ]);

        ComposeValue? NodesText(IReadOnlyList<string> names, char letter) =>
            names.SequenceEqual(Names(letter, names.Count)) ? Plain(names.Count.ToString(CultureInfo.InvariantCulture)) : List(names);

        ComposeMap NodeSizeText(NodeSize size) =>
            Map([("cpus", Share(size.Cpus ?? 0)), ("memory", size.MemoryBytes is { } memory ? Plain(SizeText(memory)) : null)]);

        ComposeValue LinksText(LabFileLinks links) =>
            Map([
                ("between", links.Edges.Count == 0 ? null : List(links.Edges.Select(edge => $"{edge.From}->{edge.To}"))),
                ("delay", Time(links.Quality.Delay)),
                ("jitter", Time(links.Quality.Jitter)),
                ("loss", Share(links.Quality.Loss)),
                ("corrupt", Share(links.Quality.Corrupt)),
                ("duplicate", Share(links.Quality.Duplicate)),
                (
                    "rate",
                    links.Quality.Rate == 0 ? null : Text(string.Create(CultureInfo.InvariantCulture, $"{links.Quality.Rate / 1000m}kbit"))
                ),
                ("reorder", links.Quality.Reorder ? Plain("true") : null),
            ]);

        ComposeMap Map(IReadOnlyList<(string Key, ComposeValue? Value)> entries) =>
            new(
                new OrderedDictionary<string, ComposeValue>(
                    entries.Where(e => e.Value is not null).Select(e => KeyValuePair.Create(e.Key, e.Value!))
                ),
                at
            );

        ComposeMap? Pairs(IReadOnlyDictionary<string, string> pairs) =>
            pairs.Count == 0 ? null : Map([.. pairs.Select(pair => (pair.Key, (ComposeValue?)Text(pair.Value)))]);

        ComposeList? List(IEnumerable<string> texts) =>
            texts.ToList() is { Count: > 0 } items ? new ComposeList([.. items.Select(Text)], at) : null;

        ComposeScalar? Time(TimeSpan time) =>
            time == TimeSpan.Zero ? null : Text(string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds}ms"));

        ComposeScalar? Share(double share) => share == 0 ? null : Plain(((decimal)share).ToString(CultureInfo.InvariantCulture));

        static string SizeText(long bytes) =>
            bytes % (1 << 20) == 0
                ? (bytes >> 20).ToString(CultureInfo.InvariantCulture) + "m"
                : bytes.ToString(CultureInfo.InvariantCulture);

        ComposeScalar Text(string text) => new(text, IsQuoted: true, at);

        ComposeScalar Plain(string text) => new(text, IsQuoted: false, at);
    }

    /// <summary>Returns the names that a lab gives its nodes: m1, m2 and so on.</summary>
    /// <exception cref="LabException">No lab can have this number of nodes.</exception>
    public static string[] Names(char letter, int count) =>
        count is >= 0 and <= MaxNodes
            ? [.. Enumerable.Range(1, count).Select(i => $"{letter}{i}")]
            : throw new LabException($"a lab cannot have {count} {(letter == 'm' ? "managers" : "workers")}: at most {MaxNodes} nodes");

    /// <summary>Reads a number of nodes, or their names.</summary>
    private static IReadOnlyList<string>? NodesOf(Section root, string key, char letter, int least) =>
        root.Texts(key) switch
        {
            null => null,
            [var text] when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) => count >= least
            && count <= MaxNodes
                ? Names(letter, count)
                : throw root.Error(key, $"must be {least} to {MaxNodes}, or a list of names"),
            var names => [.. names.Select(name => Checked(root, key, () => LabName.Node(name)))],
        };

    private static NodeSize SizeOf(Section size)
    {
        var (cpus, memory) = (size.Text("cpus"), size.Text("memory"));
        size.End();
        return Checked(size, "", () => NodeSize.Parse(cpus, memory)) ?? throw size.Error("a size needs cpus or memory");
    }

    private static LabFileLinks LinksOf(Section links)
    {
        var edges = Cut.Parse(ParseAll(links, "between", text => text));
        var (delay, jitter, loss) = (links.Text("delay"), links.Text("jitter"), links.Text("loss"));
        var (corrupt, duplicate, rate) = (links.Text("corrupt"), links.Text("duplicate"), links.Text("rate"));
        var reorder = links.Flag("reorder") ?? false;
        links.End();
        return new LabFileLinks(
            edges,
            Checked(links, "", () => LinkQuality.Parse(delay, jitter, loss, corrupt, duplicate, rate, reorder).Checked())
        );
    }

    /// <summary>Groups the links by quality. A delay of the whole lab applies to links without their own quality.</summary>
    private static IReadOnlyList<LabFileLinks> LinksOf(LabRecord lab)
    {
        var all = (from own in lab.Nodes from other in lab.Nodes where own != other select (From: own.Name, To: other.Name)).ToList();
        return
        [
            .. all.GroupBy(edge => lab.Quality(edge.From, edge.To))
                .Where(group => group.Key != default)
                .Select(group => new LabFileLinks(group.Count() == all.Count ? [] : [.. group], group.Key)),
        ];
    }

    private static void CheckNodes(Section root, LabFile file)
    {
        var nodes = file.Managers.Concat(file.Workers).ToHashSet();
        if (file.Unjoined && file.Labels.Count + file.Stacks.Count > 0)
        {
            throw root.Error("unjoined", "labels and stacks need a cluster");
        }

        Check("sizes", file.Sizes.Keys);
        Check("labels", file.Labels.Keys);
        Check("binaries", file.Binaries.Keys);
        Check("links", file.Links.SelectMany(links => links.Edges).SelectMany(edge => new[] { edge.From, edge.To }));

        if (file.Links.SelectMany(links => links.Edges).FirstOrDefault(edge => edge.From == edge.To) is (not null, var self))
        {
            throw root.Error("links", $"{self} has no link to itself");
        }

        void Check(string key, IEnumerable<string> names)
        {
            if (names.FirstOrDefault(name => !nodes.Contains(name)) is { } unknown)
            {
                throw root.Error(key, $"there is no node '{unknown}': the lab has {string.Join(", ", nodes)}");
            }
        }
    }

    private static IReadOnlyDictionary<string, string> PairsOf(Section? section) =>
        section?.Keys.ToDictionary(key => key, key => section.Text(key) ?? "") ?? [];

    private static string? Parse(Section section, string key, Func<string, string> parse) =>
        section.Text(key) is { } text ? Checked(section, key, () => parse(text)) : null;

    private static IReadOnlyList<T> ParseAll<T>(Section section, string key, Func<string, T> parse) =>
        [.. (section.Texts(key) ?? []).Select(text => Checked(section, key, () => parse(text)))];

    /// <summary>Adds the line to the message of a value that another class refuses.</summary>
    private static T Checked<T>(Section section, string key, Func<T> parse)
    {
        try
        {
            return parse();
        }
        catch (Exception e) when (e is LabException or FormatException)
        {
            throw key.Length == 0 ? section.Error(e.Message) : section.Error(key, e.Message);
        }
    }
}
