using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Simulation.Checks;
using Swarm.Simulation.Mishaps;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Deployments;

/// <summary>Changes a stack with a private site and a limited port at random, while a <see cref="Stranger"/> tries each entrance.</summary>
public sealed class RandomProtectionTests : MishapTest
{
    private const int Steps = 80;
    private const string Office = "10.0.0.1";

    private static readonly string[] Addresses = ["staging.test", "staging.test/api", "staging.test/admin", "www.test", "*.test"];
    private static readonly string[] Labels = [AccessLabels.SiteAllow, AccessLabels.SiteUsers, AccessLabels.PortAllow];

    private readonly Stranger _stranger = new();
    private readonly List<string> _log = [];
    private Random _random = new(0);
    private int _accepted;

    /// <summary>The compose files, as they were last accepted.</summary>
    private List<ServiceSpec> _files =
    [
        WithLabels(New("web"), (SiteLabels.Name, "staging.test"), (AccessLabels.SiteAllow, Office), (AccessLabels.SiteUsers, "staff")),
        WithLabels(WithPort(New("db"), 5432, PublishMode.Ingress), (AccessLabels.PortAllow, Office)),
    ];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    private List<Service> Deployed => [.. World.Store.View.Services.Where(one => !one.PendingDelete).OrderBy(one => one.UniqueName)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Stranger_gets_in_only_where_a_step_has_said_so(int seed)
    {
        _random = new(seed);
        User.CreateSecret("staff", "ann:tea");
        Try("deploy", () => Deploy(_files, prunes: true));
        Assert.Equal(1, _accepted);
        for (var step = 0; step < Steps; step++)
        {
            Step();
        }

        Assert.True(_accepted > Steps / 5, $"too few steps were accepted to show anything:\n{string.Join('\n', _log)}");
    }

    private static ServiceSpec New(string name) => Shop.Spec($"shop_{name}", "image:1", dependency: null) with { Update = RollsBack };

    private static ServiceSpec WithLabels(ServiceSpec spec, params (string Name, string Value)[] labels) =>
        labels.Aggregate(spec, (all, label) => Operator.WithLabel(all, label.Name, label.Value));

    private static ServiceSpec Without(ServiceSpec spec, params string[] labels) =>
        spec with
        {
            Annotations = spec.Annotations with { Labels = spec.Annotations.Labels.RemoveRange(labels) },
        };

    private static ServiceSpec WithPort(ServiceSpec spec, int port, PublishMode mode) =>
        spec with
        {
            Endpoint = new()
            {
                Ports =
                [
                    new()
                    {
                        PublishedPort = port,
                        TargetPort = 80,
                        PublishMode = mode,
                    },
                ],
            },
        };

    private static string Describe(ServiceSpec spec)
    {
        var labels = spec.Annotations.Labels.Remove(StackName.Label).Select(label => $"{label.Key}={label.Value}");
        var ports = (spec.Endpoint?.Ports ?? []).Select(port => $"{port.PublishedPort}/{port.PublishMode}");
        return $"{spec.Annotations.Name}({string.Join(' ', labels.Concat(ports).Append(spec.Task.Container.Image))})";
    }

    private T Pick<T>(params IReadOnlyList<T> choices) => choices[_random.Next(choices.Count)];

    private void Step()
    {
        var service = Deployed is [_, ..] deployed ? Pick(deployed) : null;
        switch (_random.Next(service is null ? 6 : 12))
        {
            case < 6:
                var (files, prunes) = (EditFiles(), _random.Next(4) > 0);
                Try($"deploy {string.Join(' ', files.Select(Describe))} prune={prunes}", () => Deploy(files, prunes));
                break;
            case 6 or 7:
                var spec = Edit(service!.Spec);
                Try($"update {Describe(spec)}", () =>
                {
                    User.Update(service.UniqueName!, _ => spec);
                    _stranger.Hear(spec);
                });
                break;
            case 8 or 9:
                var revision = Pick<int?>(null, Pick(service!.History.Revisions).Number);
                Try($"rollback {service.UniqueName} {revision}", () => User.RollBack(service.UniqueName!, revision));
                break;
            case 10:
                var to = Pick<int?>(null, _random.Next(1, _accepted + 1));
                Try($"stack rollback {to}", () => User.RollBackStack(Shop.Name, to));
                break;
            default:
                Try($"remove {service!.UniqueName}", () => User.Remove(service.UniqueName!));
                break;
        }
    }

    private List<ServiceSpec> EditFiles()
    {
        var files = _files.ConvertAll(spec => Operator.WithImage(spec, "image:1"));
        for (var edits = _random.Next(1, 4); edits > 0; edits--)
        {
            var (place, name) = (_random.Next(files.Count), Pick("web", "db", "api", "app"));
            switch (_random.Next(10))
            {
                case 0: // the file with the protection is left out
                    files = files.ConvertAll(spec => Without(spec, Labels));
                    break;
                case 1:
                    files[place] = files[place] with { Annotations = files[place].Annotations with { Name = $"shop_{name}" } };
                    break;
                case 2:
                    files.Add(Edit(WithLabels(New(name), (SiteLabels.Name, Pick(Addresses)))));
                    break;
                case 3 when files.Count > 1:
                    files.RemoveAt(place);
                    break;
                default:
                    files[place] = Edit(files[place]);
                    break;
            }
        }

        return [.. files.DistinctBy(spec => spec.Annotations.Name)];
    }

    /// <summary>Only an edit that comes with a release leaves a revision with the earlier entrances.</summary>
    private ServiceSpec Edit(ServiceSpec spec) =>
        Operator.WithImage(EditEntrances(spec), Pick(spec.Task.Container.Image, "image:2", "image:3", SimulatedImages.Broken));

    private ServiceSpec EditEntrances(ServiceSpec spec) =>
        _random.Next(12) switch
        {
            0 => Without(spec, Pick(Labels)),
            1 => Without(spec, SiteLabels.Name, AccessLabels.SiteAllow, AccessLabels.SiteUsers),
            2 => Without(spec, AccessLabels.PortAllow) with { Endpoint = null },
            3 => WithLabels(spec, (SiteLabels.Name, Pick(Addresses))),
            4 => WithPort(spec, Pick(5432, 8080), Pick(PublishMode.Ingress, PublishMode.Ingress, PublishMode.Host)),
            5 => WithLabels(WithPort(spec, Pick(5432, 8080), PublishMode.Ingress), (AccessLabels.PortAllow, Pick(Office, "none"))),
            6 => WithLabels(spec, (Pick(Labels), "none")),
            7 => WithLabels(spec, (AccessLabels.SiteAllow, Pick(Office, "none")), (AccessLabels.SiteUsers, Pick("staff", "none"))),
            8 => WithLabels(Without(spec, AccessLabels.PortAllow), (Pick("swarm.ingress.alow", AccessLabels.SiteAllow), Office)),
            9 => WithPort(Without(spec, [SiteLabels.Name, .. Labels]), 9090, PublishMode.Ingress),
            _ => WithLabels(
                Without(spec, AccessLabels.PortAllow) with
                {
                    Endpoint = null,
                },
                (SiteLabels.Name, Pick(Addresses)),
                (AccessLabels.SiteAllow, Office),
                (AccessLabels.SiteUsers, "staff")
            ),
        };

    private void Deploy(List<ServiceSpec> files, bool prunes)
    {
        var departed = Deployed.Where(service => prunes && !files.Exists(spec => spec.Annotations.Name == service.UniqueName));
        List<string> removed = [.. departed.Select(service => service.Id)];
        User.Deploy(new StackRelease(Shop.Name, files) { Removed = removed, InTheWay = removed });
        files.ForEach(_stranger.Hear);
        _files = files;
    }

    private void Try(string text, Action step)
    {
        var before = Deployed.ConvertAll(service => service.Spec);
        try
        {
            step();
            _log.Add(text);
            _accepted++;
        }
        catch (ControlException refusal)
        {
            _log.Add($"  refused: {text}: {refusal.Reason}");
            Assert.Equal(before, Deployed.Select(service => service.Spec));
            return;
        }

        World.Run(TimeSpan.FromSeconds(15), () =>
        {
            if (_stranger.Visit(World.Store.View) is { } breach)
            {
                Assert.Fail($"{breach}\n{string.Join('\n', _log)}\nnow: {string.Join(' ', Deployed.Select(one => Describe(one.Spec)))}");
            }

            return false;
        });
    }
}
