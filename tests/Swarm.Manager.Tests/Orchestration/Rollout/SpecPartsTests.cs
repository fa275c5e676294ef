using System.Collections.Immutable;
using System.Reflection;
using System.Text.RegularExpressions;
using MessagePack;
using Swarm.Manager.History;
using Swarm.Model;

namespace Swarm.Manager.Tests.Orchestration.Rollout;

/// <summary>Each field and label of a service belongs either to its release or to its settings.</summary>
public sealed class SpecPartsTests
{
    private static readonly ServiceSpec Site = new()
    {
        Annotations = new() { Labels = new Annotations().Labels.Add(SiteLabels.Name, "a.test") },
        Update = new() { Parallelism = 1 },
        Rollback = new() { Parallelism = 1 },
        Endpoint = new(),
    };

    /// <summary>The mode cannot change, and the other two only record how a request spelled a value.</summary>
    private static readonly string[] Neither =
    [
        nameof(ServiceSpec.Mode),
        nameof(ServiceSpec.FineDurations),
        nameof(ServiceSpec.HasHalfResources),
    ];

    [Fact]
    public void Each_field_is_either_restored_with_a_release_or_carried_as_a_setting()
    {
        var changed = FieldsOf(typeof(ServiceSpec))
            .Where(field => !Neither.Contains(field.Name))
            .SelectMany(field =>
                OtherValues(field.GetValue(Site)!).Select(value => (field.Name, Spec: (ServiceSpec)With(Site, field, value)))
            );

        Assert.All(changed, one =>
            Assert.True(
                SpecParts.IsOtherRelease(Site, one.Spec) != Codec.AreEqual(one.Spec, SpecParts.Carry(Site, one.Spec, Site)),
                one.Name
            )
        );
    }

    [Fact]
    public void The_table_has_each_label_of_services_that_the_manual_lists()
    {
        string[] pages = ["docs/reference/labels.md", "docs/architecture/formats.md"];
        var rows = pages
            .SelectMany(page => File.ReadLines($"{AppContext.BaseDirectory}/../../../../../{page}"))
            .Select(line => Regex.Match(line, @"^\| `(swarm\.[\w.-]+)` \| ([^|]*)"))
            .Where(row => row.Success && !IsOfOtherObjects(row.Groups[2].Value.Trim()))
            .Select(row => row.Groups[1].Value);

        Assert.Equal(rows.Append("com.docker.stack.image").Order(), SpecParts.Labels.SelectMany(names => names).Order());

        static bool IsOfOtherObjects(string place) =>
            Regex.IsMatch(place, "^(container|config|secret|volume|node of a chaos run|a service's containers)(, (volume|config))?$")
            || place == "volume, container, service";
    }

    [Fact]
    public void The_notes_of_a_deployment_make_no_revision_and_stay_with_their_release()
    {
        var noted = Site with { Annotations = new() { Labels = Site.Annotations.Labels.Add("swarm.stack.kinds", "other") } };

        Assert.False(SpecChanges.MakeRevision(Site, noted));
        Assert.Same(Site, SpecParts.Carry(Site, noted, onto: Site));
    }

    [Fact]
    public void A_dry_run_names_each_label_and_port_and_no_value()
    {
        var other = Site with
        {
            Annotations = new() { Labels = Site.Annotations.Labels.SetItem(SiteLabels.Name, "b.test").Add(SiteLabels.Port, "81") },
            Task = new() { Container = new() { Env = ["KEY=secret"] } },
            Endpoint = new() { Ports = [new() { PublishedPort = 8099, TargetPort = 80 }] },
            Update = Site.Update! with { Order = UpdateOrder.StartFirst },
        };

        Assert.Equal(
            ["env", "labels swarm.http", "labels swarm.http.port", "ports 8099/tcp", "update-config order"],
            SpecChanges.InDetail(Site, other)
        );
    }

    private static IEnumerable<PropertyInfo> FieldsOf(Type record) =>
        record.GetProperties().Where(property => property.IsDefined(typeof(KeyAttribute)));

    private static object With(object record, PropertyInfo field, object value)
    {
        var copy = record.GetType().GetMethod("<Clone>$")!.Invoke(record, null)!;
        field.SetValue(copy, value);
        return copy;
    }

    private static IEnumerable<object> OtherValues(object value) =>
        value switch
        {
            ulong number => [number + 1],
            double ratio => [ratio + 0.5],
            TimeSpan time => [time + TimeSpan.FromSeconds(1)],
            Enum kind => [Enum.ToObject(kind.GetType(), 1)],
            Annotations names => [names with { Labels = names.Labels.Add("team", "a") }],
            TaskSpec task => [task with { Container = new() { Image = "other" } }],
            ImmutableArray<NetworkAttachmentConfig> networks => [networks.Add(new() { Target = "net" })],
            ImmutableArray<PortConfig> ports => [ports.Add(new()), ports.Add(new() { PublishMode = PublishMode.Host })],
            UpdateConfig or EndpointSpec => FieldsOf(value.GetType())
                .SelectMany(field => OtherValues(field.GetValue(value)!).Select(other => With(value, field, other))),
            _ => throw new NotSupportedException($"{value.GetType()} needs a row in SpecParts, and another value here"),
        };
}
