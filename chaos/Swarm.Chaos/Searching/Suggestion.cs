using System.Text.RegularExpressions;
using Swarm.Compose;
using Swarm.Compose.Conversion;
using Swarm.Compose.Tree;

namespace Swarm.Chaos.Searching;

/// <summary>Writes the scenario that is worth trying first for a stack. A correct stack should pass it.</summary>
public static partial class Suggestion
{
    private const int Managers = 3,
        Workers = 2;

    /// <summary>The seconds in which a node returns and a program starts, also on a busy machine.</summary>
    private const int Start = 40;

    private const string AnyWorkload =
        """# - { kind: set, add: { http: "http://SERVICE/PATH", body: "{value}" }, list: { http: "http://SERVICE/PATH" } }""";

    /// <summary>
    /// The ports that rarely speak anything but HTTP. A connection is enough for others, because a service that does not speak
    /// HTTP never gives an answer to it.
    /// </summary>
    private static readonly int[] WebPorts = [80, 3000, 8000, 8080, 8081, 8888];

    /// <param name="file">The compose file, as the scenario names it.</param>
    /// <exception cref="ComposeException">The project is invalid.</exception>
    public static string Write(ComposeProject project, string file, string name) =>
        Write(project, [file], name, new Dictionary<string, ImageFacts>(), canCutPower: true);

    /// <param name="files">The compose files, as the scenario names them.</param>
    /// <param name="images">What is known about the images, by their names.</param>
    /// <param name="canCutPower">Whether the scenario may need root.</param>
    /// <exception cref="ComposeException">The project is invalid.</exception>
    public static string Write(
        ComposeProject project,
        IReadOnlyList<string> files,
        string name,
        IReadOnlyDictionary<string, ImageFacts> images,
        bool canCutPower
    )
    {
        var stack = StackConversion.ConvertWithBuilds(project);
        var parts = StackPart.Of(project, stack, images);
        var faults = new SuggestedFaults(parts, canCutPower);
        if (faults.Lines.Count == 0)
        {
            throw new ComposeException("the stack has no service that keeps running, so there is nothing to break");
        }

        var restart = parts
            .SelectMany(part => part.Members)
            .Max(member => (member.Service.RestartDelay ?? TimeSpan.Zero) + member.Service.FirstCheck);
        var recovery = Start + (int)restart.TotalSeconds;
        var outage = faults.Longest + recovery;
        string[] lines =
        [
            $"name: {Quoted(name)}",
            $"stack: {OneOrList(files)}",
            .. Cluster(stack, parts),
            $"duration: {faults.End}s",
            $"converge: {recovery}s",
            "at-once: 1   # each fault waits until the stack has recovered from the one before",
            .. Section("workloads", parts.Where(part => part.HasData).SelectMany(Workloads).DefaultIfEmpty(AnyWorkload)),
            .. Probes(parts, outage),
            .. Section("faults", faults.Lines),
        ];
        return string.Join('\n', lines) + '\n';
    }

    /// <summary>Gives each member a node of its own, and the nodes the labels that constraints ask for.</summary>
    private static IEnumerable<string> Cluster(Stack stack, IReadOnlyList<StackPart> parts)
    {
        var workers = parts
            .Where(part => part.HasData)
            .Select(part => part.Members.Sum(member => member.Service.Replicas ?? 0) - Managers)
            .Append(Workers)
            .Max();
        var nodes = SuggestedNodes.For(stack, Managers, workers);
        var labels = nodes
            .Where(node => node.Labels.Count > 0)
            .Select(node =>
                $"    {node.Name}: {{ {string.Join(", ", node.Labels.Select(label => $"{Quoted(label.Key)}: {Quoted(label.Value)}"))} }}"
            )
            .ToList();
        var (managers, others) = (nodes.Count(node => node.IsManager), nodes.Count(node => !node.IsManager));
        if (labels.Count > 0)
        {
            return ["cluster:", $"  managers: {managers}", $"  workers: {others}", "  labels:", .. labels];
        }

        return [$"cluster: {{ managers: {managers}, workers: {others} }}"];
    }

    private static IEnumerable<string> Workloads(StackPart part)
    {
        var members = part.Members.Count == 1 ? part.Names : $"[{part.Names}]";
        if (part.Client is not { } client)
        {
            yield return $"# Nothing checks the data of {part.Names} yet. Name a command that stores a number, and one that prints all:";
            yield return $"# - {{ kind: set, in: {members}, add: \"COMMAND {{value}}\", list: \"COMMAND\" }}";
            yield break;
        }

        var port = part.Members[0].Port == part.Program!.Port ? "" : $", env: {{ PORT: {part.Members[0].Port} }}";
        yield return $"- {{ kind: set, store: {client}, in: {members}{port} }}";

        // The others do not promise current reads from every member.
        if (client == "etcd")
        {
            yield return $"- {{ kind: register, store: etcd, in: {members}, env: {{ ETCD_READS: linearizable }} }}";
        }
    }

    /// <param name="outage">The seconds for which a service without a second task may be away.</param>
    private static IEnumerable<string> Probes(IReadOnlyList<StackPart> parts, int outage)
    {
        var questions = parts
            .Where(part => part.Client is null || part.IsSingle)
            .Select(part => (part.Names, Text: Question(part)))
            .ToList();
        var lines = questions.ConvertAll(question =>
            question.Text is null
                ? $"# {question.Names}: no port and no health check is known, so nothing asks it"
                : $"- {{ {question.Text}, <<: *limits }}"
        );
        if (questions.TrueForAll(question => question.Text is null) && parts.All(part => part.Client is null))
        {
            lines.Add(
                $"- {{ command: \"true\", in: {parts[0].Members[0].Name}, <<: *limits }}   # replace by a command that checks something"
            );
        }

        if (!lines.Exists(IsItem))
        {
            return Section("probes", lines);
        }

        var gap = parts is [{ IsSingle: false, HasData: false }] ? SuggestedFaults.Timeout : outage;
        string[] limits =
        [
            "# A fault excuses errors, except in a rolling update and for a request that hangs because another service does.",
            "# The gap allows a restart or a failover. Lower it to what you promise, and add probes for requests that do real work.",
            $"x-limits: &limits {{ longest-gap: {gap}s, errors: 0%, excuse: forced, timeout: {SuggestedFaults.Timeout}s, p99: 5s }}",
        ];
        return [.. limits, .. Section("probes", lines)];
    }

    /// <summary>Returns the keys of a probe that any member may answer, or <c>null</c>.</summary>
    private static string? Question(StackPart part)
    {
        var members = part.Members;
        if (members.All(member => LocalAddress().IsMatch(member.HealthCheck)))
        {
            return Any("http", member => $"http://{member.Name}{LocalAddress().Match(member.HealthCheck).Groups["rest"].Value}");
        }

        if (members.All(member => WebPorts.Contains(member.Port)))
        {
            // The path is a guess, and an API may have nothing there.
            return Any("http", member => $"http://{member.Name}{(member.Port == 80 ? "" : $":{member.Port}")}/") + ", accept: 4xx";
        }

        if (members.All(member => member.Port > 0))
        {
            return Any("tcp", member => $"{member.Name}:{member.Port}");
        }

        return members[0].HealthCheck.Length > 0 ? $"command: {Quoted(members[0].HealthCheck)}, in: {members[0].Name}" : null;

        string Any(string key, Func<PartMember, string> address) => $"{key}: {OneOrList([.. members.Select(address)])}";
    }

    /// <summary>A section with only comments is a comment itself.</summary>
    private static IEnumerable<string> Section(string key, IEnumerable<string> lines)
    {
        var all = lines.ToList();
        return all.Count == 0 ? [] : [(all.Exists(IsItem) ? "" : "# ") + key + ":", .. all.Select(line => "  " + line)];
    }

    private static bool IsItem(string line) => line.StartsWith('-');

    private static string OneOrList(IReadOnlyList<string> texts) =>
        texts is [var one] ? Quoted(one) : $"[{string.Join(", ", texts.Select(Quoted))}]";

    private static string Quoted(string text) =>
        '"'
        + text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal).ReplaceLineEndings("\\n")
        + '"';

    /// <summary>An address of the container itself, as health checks use it. Clients for HTTP need no scheme.</summary>
    [GeneratedRegex(@"(http://|\b(curl|wget)\s([^|&;]*\s)?)(localhost|127\.0\.0\.1)(?!:\$)(?<rest>(:\d+)?(/[^\s""'|&;]*)?)")]
    private static partial Regex LocalAddress();
}
