using System.Buffers;
using System.Collections.Immutable;
using System.Reflection;
using MessagePack;
using SerializerFoundation;
using Next = Swarm.Model.Tests.NextVersion;

namespace Swarm.Model.Tests;

/// <summary>
/// Tests that records written by a newer version (<see cref="NextVersion"/>) survive being read, changed and written by
/// this version.
/// </summary>
public sealed class MixedVersionTests
{
    private static readonly Model.Tests.NextVersion.Service Newer = new()
    {
        Id = "s1",
        Spec = new Model.Tests.NextVersion.ServiceSpec
        {
            Annotations = new Model.Tests.NextVersion.Annotations { Name = "web", Icon = [1, 2, 3] },
            Task = new Model.Tests.NextVersion.TaskSpec
            {
                Container = new Model.Tests.NextVersion.ContainerSpec
                {
                    Image = "busybox",
                    Checkpoint = new Model.Tests.NextVersion.Checkpoint { Every = TimeSpan.FromSeconds(3) },
                },
            },
            Mode = Model.Tests.NextVersion.ServiceMode.Daily,
            Networks =
            [
                new Model.Tests.NextVersion.NetworkAttachmentConfig { Target = "n1", Bandwidth = 100 },
                new Model.Tests.NextVersion.NetworkAttachmentConfig { Target = "n2", Bandwidth = 200 },
            ],
        },
        Owner = "alice",
        Budget = ImmutableSortedDictionary.CreateRange(StringComparer.Ordinal, [KeyValuePair.Create("cpu", 7L)]),
    };

    [Fact]
    public void Unknown_fields_survive_being_read_and_written_by_an_older_version()
    {
        var bytes = Codec.Serialize(Newer);

        Assert.Equal(bytes, Codec.Serialize(Codec.Deserialize<Service>(bytes)));
    }

    [Fact]
    public void Unknown_fields_survive_changes_by_an_older_version_at_every_depth()
    {
        var read = Codec.Deserialize<Service>(Codec.Serialize(Newer));
        var changed = read with
        {
            PendingDelete = true,
            Spec = read.Spec with
            {
                Replicas = 9,
                Task = read.Spec.Task with { Container = read.Spec.Task.Container with { Image = "nginx" } },
            },
        };
        var back = Codec.Deserialize<Model.Tests.NextVersion.Service>(Codec.Serialize(changed));

        Assert.True(back.PendingDelete);
        Assert.Equal(9ul, back.Spec.Replicas);
        Assert.Equal("nginx", back.Spec.Task.Container.Image);
        Assert.Equal("alice", back.Owner);
        Assert.Equal(7, back.Budget["cpu"]);
        Assert.Equal([1, 2, 3], back.Spec.Annotations.Icon);
        Assert.Equal(TimeSpan.FromSeconds(3), back.Spec.Task.Container.Checkpoint!.Every);
        Assert.Equal([100L, 200L], back.Spec.Networks.Select(network => network.Bandwidth));
    }

    [Fact]
    public void An_unknown_enum_value_survives_a_change_by_an_older_version()
    {
        var read = Codec.Deserialize<Service>(Codec.Serialize(Newer));

        Assert.False(Enum.IsDefined(read.Spec.Mode));
        Assert.Equal(
            Model.Tests.NextVersion.ServiceMode.Daily,
            Codec.Deserialize<Model.Tests.NextVersion.Service>(Codec.Serialize(read with { SpecVersion = 5 })).Spec.Mode
        );
    }

    [Fact]
    public void Fields_missing_in_an_older_version_s_record_have_their_defaults_in_a_newer_one()
    {
        var back = Codec.Deserialize<Model.Tests.NextVersion.Service>(Codec.Serialize(new Service { Id = "s1" }));

        Assert.Equal("nobody", back.Owner);
        Assert.Null(back.Spec.Task.Container.Checkpoint);
    }

    [Fact]
    public void Records_that_differ_only_in_unknown_fields_are_not_equal()
    {
        var one = Codec.Deserialize<Annotations>(Codec.Serialize(new Model.Tests.NextVersion.Annotations { Name = "web", Icon = [1] }));
        var other = Codec.Deserialize<Annotations>(Codec.Serialize(new Model.Tests.NextVersion.Annotations { Name = "web", Icon = [2] }));

        Assert.NotEqual(one, other with { Labels = one.Labels });
        Assert.Equal(one, Codec.Deserialize<Annotations>(Codec.Serialize(one)) with { Labels = one.Labels });
        Assert.False(Codec.AreEqual(one, other));
    }

    [Fact]
    public void Unknown_fields_are_never_printed()
    {
        var secret = Codec.Deserialize<Annotations>(
            Codec.Serialize(new Model.Tests.NextVersion.Annotations { Name = "web", Icon = "hunter2"u8.ToArray() })
        );

        Assert.Contains("1 fields of a newer version", secret.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", secret.ToString(), StringComparison.Ordinal);
    }

    public static TheoryData<Type> Records =>
        [.. typeof(Service).Assembly.GetTypes().Where(type => type.GetCustomAttribute<MessagePackObjectAttribute>() is not null)];

    /// <summary>
    /// Checks for every record type that three values after the last known key are preserved and nothing else changes.
    /// </summary>
    [Theory]
    [MemberData(nameof(Records))]
    public void Every_record_preserves_values_after_its_last_key(Type record) =>
        typeof(MixedVersionTests)
            .GetMethod(nameof(AssertPreserved), BindingFlags.NonPublic | BindingFlags.Static)!
            .MakeGenericMethod(record)
            .Invoke(null, null);

    private static void AssertPreserved<T>()
        where T : new()
    {
        var known = Codec.Serialize(new T());
        var reader = new ReadOnlySpanReadBuffer(known);
        var count = reader.ReadArrayHeader();
        var newer = new ArrayBufferWriter<byte>();
        var writer = new BufferWriterWriteBuffer(newer);
        writer.WriteArrayHeader(count + 3);
        writer.WriteRaw(known.AsSpan((int)reader.BytesConsumed));
        writer.WriteNil();
        writer.WriteMapHeader(1);
        writer.WriteString("deep");
        writer.WriteArrayHeader(2);
        writer.WriteInt64(1L << 40);
        writer.WriteString("value");
        writer.WriteDouble(2.5);
        writer.Flush();

        Assert.Equal(newer.WrittenSpan.ToArray(), Codec.Serialize(Codec.Deserialize<T>(newer.WrittenMemory)));
    }
}
