using System.Globalization;
using System.Text.RegularExpressions;
using Swarm.Chaos.Stacks;
using Swarm.Compose.Conversion;
using Swarm.Compose.Tree;
using Described = Swarm.Chaos.Histories.StackService;

namespace Swarm.Chaos.Searching;

/// <summary>A service of a stack, or the services that are the members of one store.</summary>
internal sealed partial record StackPart(IReadOnlyList<PartMember> Members)
{
    public string Names => string.Join(", ", Members.Select(member => member.Name));

    public KnownProgram? Program => Members[0].Program;

    public int Tasks => Members.Sum(member => member.Service.Replicas ?? 0);

    /// <summary>Whether it has only one task.</summary>
    public bool IsSingle => Members is [{ Service.Replicas: 1 }];

    /// <summary>Whether it is meant to keep what is written. A single Redis without a volume is a cache.</summary>
    public bool HasData =>
        Members[0].Service.Data.Count > 0 || Program?.Client is "postgres" or "etcd" || (Program?.Client is "redis" && Members.Count > 1);

    public string? Client => HasData ? Program?.Client : null;

    /// <summary>The members that the others copy from, or all of them if they are equal.</summary>
    public string Primaries => Members.Where(member => !member.IsFollower).ToList() is [var primary] ? primary.Name : Names;

    /// <summary>Whether the members may as well be different services of one application, which share an image.</summary>
    public bool MayBeUnrelated => Program is null && Members.DistinctBy(member => MemberGroups.Stem(member.Name)).Count() > 1;

    public static IReadOnlyList<StackPart> Of(ComposeProject project, Stack stack, IReadOnlyDictionary<string, ImageFacts> images)
    {
        var services = stack.Services.Where(service => ServiceDescription.Of(service).Replicas != 0).ToList();
        var parts = new List<StackPart>();
        foreach (var group in MemberGroups.Of(stack).Select(names => services.FindAll(service => names.Contains(service.Key))))
        {
            // Sentinels have the image of their servers. Services of one application that only share an image stay apart.
            var members = group.Select(service => Describe(project, stack, service, images));
            foreach (var kind in members.GroupBy(member => (member.Program, member.StandsAlone ? member.Name : "")))
            {
                var own = group.FindAll(service => kind.Any(member => member.Name == service.Key));
                parts.Add(
                    new StackPart([
                        .. kind.Zip(own, (member, service) =>
                            member with
                            {
                                IsFollower = own.Exists(other => MemberGroups.Names(stack, service, other)),
                            }
                        ),
                    ])
                );
            }
        }

        return parts;
    }

    private static PartMember Describe(
        ComposeProject project,
        Stack stack,
        StackService service,
        IReadOnlyDictionary<string, ImageFacts> images
    )
    {
        var container = service.Spec.TaskTemplate!.ContainerSpec!;
        var facts = images.GetValueOrDefault(container.Image!);
        string[] command = [.. container.Command ?? [], .. container.Args ?? []];
        var program = KnownProgram.Of(container, facts?.Command ?? []);
        var settings = MemberGroups.Settings(stack, service);
        var isRedis = program == KnownProgram.Sentinel || program?.Client == "redis";
        var set = isRedis ? RedisPort().Match(settings).Groups[1].Value : "";

        // A store also publishes ports for peers and metrics. An image's ports say nothing about another command than its own.
        string[] ports =
        [
            set,
            program?.Client is null ? "" : $"{program.Port}",
            .. (service.Spec.EndpointSpec?.Ports ?? []).Select(port => $"{port.TargetPort}/{port.Protocol ?? "tcp"}"),
            .. Exposed(project, service.Key),
            program is null ? "" : PortOption().Match(string.Join(' ', command)).Groups[1].Value,
            $"{program?.Port}",
            .. container is { Command: null or [], Args: null or [] or [['-', ..], ..] } ? facts?.Ports ?? [] : [],
        ];
        return new PartMember(ServiceDescription.Of(service), program, ports.Select(TcpPort).FirstOrDefault(port => port > 0), settings);
    }

    /// <summary>Returns the ports under <c>expose</c>. It has no effect in a cluster, so the services lack it.</summary>
    private static IEnumerable<string> Exposed(ComposeProject project, string service)
    {
        var exposed = ((project.Root["services"] as ComposeMap)?[service] as ComposeMap)?["expose"] as ComposeList;
        return (exposed?.Items ?? []).OfType<ComposeScalar>().Select(port => port.Text);
    }

    /// <summary>Returns the first port of a text such as "80-82/tcp", or zero.</summary>
    private static int TcpPort(string text) =>
        text.Split('/') is [_] or [_, "tcp"]
        && ushort.TryParse(text.Split('/', '-')[0], NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            ? port
            : 0;

    [GeneratedRegex(@"(?:--|\s)port ([0-9]+)")]
    private static partial Regex RedisPort();

    [GeneratedRegex(@"(?:^|\s)(?:-p ?|--port[ =])([0-9]+)(?:\s|$)")]
    private static partial Regex PortOption();
}

/// <param name="Port">The port for its clients, or zero.</param>
/// <param name="Settings">Its arguments, variables and configs.</param>
internal sealed record PartMember(Described Service, KnownProgram? Program, int Port, string Settings)
{
    public string Name => Service.Name;

    /// <summary>Whether it cannot be a member of a store. Two web servers with one image do different work.</summary>
    public bool StandsAlone => Program?.IsStore != true && Program != KnownProgram.Sentinel && Service.Data.Count == 0;

    /// <summary>Whether its settings name another member.</summary>
    public bool IsFollower { get; init; }
}
