using Swarm.Chaos.Probes;
using Swarm.Compose;
using Swarm.Compose.Conversion;
using Swarm.Compose.Tree;

namespace Swarm.Chaos.Searching;

/// <summary>Writes the scenario that is worth trying first for a stack. A correct stack should pass it.</summary>
public static class Suggestion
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
    ) => Write(project, new SuggestionOptions(name, files, images, canCutPower));

    /// <exception cref="ComposeException">The project is invalid.</exception>
    public static string Write(ComposeProject project, SuggestionOptions options)
    {
        var stack = StackConversion.ConvertWithBuilds(project);
        var parts = StackPart.Of(project, stack, options.Images);
        var faults = new SuggestedFaults(parts, options.CanCutPower);
        if (faults.Lines.Count == 0)
        {
            throw new ComposeException("the stack has no service that keeps running, so there is nothing to break");
        }

        var restart = parts
            .SelectMany(part => part.Members)
            .Max(member => (member.Service.RestartDelay ?? TimeSpan.Zero) + member.Service.FirstCheck);
        List<string> lines =
        [
            $"name: {Quoted(options.Name)}",
            $"stack: {OneOrList(options.Files)}",
            .. Cluster(stack, parts),
            $"converge: {Start + (int)restart.TotalSeconds}s   # the time that a recovery may take",
        ];
        if (faults.Steady is { } steady)
        {
            lines.Add($"steady: {steady}s   # the time in which the sentinels find the replicas");
        }

        if (faults.LeftOut.Count > 0)
        {
            lines.Add($"not-tested: {OneOrList(faults.LeftOut)}   # the verdict names these");
        }

        lines.Add("fail-fast: true   # no fault follows the first violation");
        lines.AddRange(Section("workloads", parts.Where(part => part.HasData).SelectMany(Workloads).DefaultIfEmpty(AnyWorkload)));
        string[] update = options.UpdateTo.Count == 0 ? [] : [$"- {{ kind: update, stack: {OneOrList(options.UpdateTo)} }}"];
        lines.AddRange([.. Probes(parts), .. Section("cycles", [.. update, .. faults.Lines])]);
        return string.Join('\n', lines) + '\n';
    }

    /// <summary>Gives each member a node of its own, and the nodes the labels that constraints ask for.</summary>
    private static IEnumerable<string> Cluster(Stack stack, IReadOnlyList<StackPart> parts)
    {
        var isConstrained = stack.Services.Any(service =>
            service.Spec.TaskTemplate!.Placement is { Constraints.Count: > 0 } or { MaxReplicas: > 0 }
        );
        var workers = parts
            .Where(part => part.HasData)
            .Select(part => part.Tasks - Managers)
            .Append(isConstrained ? Workers : Math.Clamp(parts.Sum(part => part.Tasks) - Managers, 0, Workers))
            .Max();

        // A single task with data never leaves its node.
        var nodes = SuggestedNodes.For(stack, parts is [{ IsSingle: true, HasData: true }] && !isConstrained ? 1 : Managers, workers);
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

    private static IEnumerable<string> Probes(IReadOnlyList<StackPart> parts)
    {
        const string limits = ", <<: *limits";
        var questions = parts
            .Where(part => part.Client is null || part.IsSingle)
            .Select(part => (part.Names, Text: Question(part)))
            .ToList();
        var lines = questions.ConvertAll(question =>
            question.Text is null
                ? $"# {question.Names}: no port and no health check is known, so it has no probe"
                : $"- {{ {question.Text}{limits} }}"
        );
        if (questions.TrueForAll(question => question.Text is null) && parts.All(part => part.Client is null))
        {
            lines.Add($"- {{ command: \"true\", in: {parts[0].Members[0].Name}{limits} }}   # replace by a command that checks something");
        }

        if (!lines.Exists(IsItem))
        {
            return Section("probes", lines);
        }

        return
        [
            "# A fault excuses errors until the recovery, except in a rolling update. Add probes for requests that do real work,",
            "# and the times that you promise, such as `timeout: 2s` and `longest-gap: 10s`. Without them, slow answers are only remarks.",
            "x-limits: &limits { errors: 0%, excuse: forced }",
            .. Section("probes", lines),
        ];
    }

    /// <summary>Returns the keys of a probe that any member may answer, or <c>null</c>.</summary>
    private static string? Question(StackPart part)
    {
        var members = part.Members;
        if (members.All(member => HealthAddress.In(member.Service.HealthCheck) is not null))
        {
            return Any("http", member => $"http://{member.Name}{HealthAddress.In(member.Service.HealthCheck)}");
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

        return members[0].Service.HealthCheck is { Length: > 0 } check ? $"command: {Quoted(check)}, in: {members[0].Name}" : null;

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
}

/// <param name="Files">The compose files, as the scenario names them.</param>
/// <param name="Images">What is known about the images, by their names.</param>
/// <param name="CanCutPower">Whether the scenario may need root.</param>
public sealed record SuggestionOptions(
    string Name,
    IReadOnlyList<string> Files,
    IReadOnlyDictionary<string, ImageFacts> Images,
    bool CanCutPower
)
{
    /// <summary>The compose files of another version, or none.</summary>
    public IReadOnlyList<string> UpdateTo { get; init; } = [];
}
