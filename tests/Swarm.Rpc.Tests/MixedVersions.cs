using System.Buffers;
using System.Reflection;
using MessagePack;
using SerializerFoundation;
using Swarm.Model;
using Swarm.Rpc.Dispatch;

namespace Swarm.Rpc.Tests;

/// <summary>
/// Communication between nodes of two versions during an upgrade of the cluster
/// (docs/decisions/0011-format-compatibility.md).
/// </summary>
public sealed class MixedVersions
{
    public static TheoryData<Type> Messages =>
        [.. typeof(SessionRequest).Assembly.GetTypes().Where(type => type.GetCustomAttribute<MessagePackObjectAttribute>() is not null)];

    [Theory]
    [MemberData(nameof(Messages))]
    public void Message_with_fields_of_a_newer_version_is_readable(Type message) => Call(nameof(AssertReadsNewer), message);

    [Theory]
    [MemberData(nameof(Messages))]
    public void Message_of_an_older_version_without_the_newest_fields_is_readable(Type message) => Call(nameof(AssertReadsOlder), message);

    private static void Call(string check, Type message) =>
        typeof(MixedVersions).GetMethod(check, BindingFlags.NonPublic | BindingFlags.Static)!.MakeGenericMethod(message).Invoke(null, null);

    private static void AssertReadsNewer<T>()
        where T : new()
    {
        var known = Codec.Serialize(new T());
        var reader = new ReadOnlySpanReadBuffer(known);
        var count = reader.ReadArrayHeader();
        var newer = new ArrayBufferWriter<byte>();
        var writer = new BufferWriterWriteBuffer(newer);
        writer.WriteArrayHeader(count + 2);
        writer.WriteRaw(known.AsSpan((int)reader.BytesConsumed));
        writer.WriteMapHeader(1);
        writer.WriteString("a newer version's");
        writer.WriteInt32(1);
        writer.WriteString("field");
        writer.Flush();

        // Known fields have the same values. Messages that are stored (records of the store) may preserve the unknown
        // ones.
        var back = new ReadOnlySpanReadBuffer(Codec.Serialize(Codec.Deserialize<T>(newer.WrittenMemory)));
        Assert.InRange(back.ReadArrayHeader(), count, count + 2);
        Assert.Equal(known[(int)reader.BytesConsumed..], back.GetUnreadSpan()[..(known.Length - (int)reader.BytesConsumed)]);
    }

    private static void AssertReadsOlder<T>()
        where T : new() => Assert.Equal(Codec.Serialize(new T()), Codec.Serialize(Codec.Deserialize<T>(new byte[] { 0x90 })));
}
