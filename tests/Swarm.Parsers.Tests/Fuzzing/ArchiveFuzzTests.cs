using System.IO.Compression;
using System.Text;

namespace Swarm.Parsers.Tests.Fuzzing;

public sealed class ArchiveFuzzTests(ITestOutputHelper output)
{
    private static readonly Grammar Grammar = new(
        """
        name → a ¦ a/b/ ¦ ../a ¦ /a//./b ¦ . ¦ a/../../b ¦ .wh.a ¦ é
        key → path ¦ linkpath ¦ size ¦ uid ¦ gid ¦ mtime ¦ SCHILY.xattr.user.a ¦ GNU.sparse.map ¦ comment
        value → «number» ¦ «name» ¦ «number».«number» ¦ ¦ «number»,«number»
        """
    );

    /// <summary>The offsets of the numbers in a header.</summary>
    private static readonly int[] Numbers = [100, 108, 116, 124, 136, 329, 337];

    [Fact]
    public void Archives_are_read_or_refused() =>
        new Fuzzer(output).Run(
            4500,
            Of("tar", Archive),
            Of("gzip", random => Gzip(Archive(random))),
            Of("zstd", random => Zstd(Archive(random)))
        );

    private static Target Of(string name, Func<Random, byte[]> generate) =>
        Target.Of<InvalidDataException>(
            name,
            random => Mutation.Sometimes(Encoding.Latin1.GetString(generate(random)), random),
            text => Tar.ReadAll(new MemoryStream(Encoding.Latin1.GetBytes(text)))
        );

    private static byte[] Archive(Random random) =>
        [.. Enumerable.Range(0, random.Next(1, 6)).SelectMany(_ => Member(random)), .. new byte[512 * random.Next(3)]];

    private static byte[] Member(Random random)
    {
        var type = random.GetItems<char>("000001234567xxxxgLKVS\0", 1)[0];
        var content = type switch
        {
            'x' or 'g' => Texts.Each(random.Next(4), _ => Tar.Pax(Grammar.Generate("key", random), Grammar.Generate("value", random))),
            'L' or 'K' or '0' => Grammar.Generate("name", random),
            _ => "",
        };
        return Tar.Member(type, Grammar.Generate("name", random), Encoding.UTF8.GetBytes(Mutation.Sometimes(content, random)), Damage);

        // Damage to a finished header would nearly always end at its checksum.
        void Damage(byte[] header)
        {
            var field = header.AsSpan(Numbers[random.Next(Numbers.Length)], 12);
            switch (random.Next(16))
            {
                case 0:
                    random.NextBytes(field);
                    break;
                case 1:
                    field.Fill(random.GetItems<byte>([0xFF, 0x80, (byte)'7', (byte)' '], 1)[0]);
                    break;
                case 2:
                    field.Clear();
                    (field[0], field[random.Next(1, 12)]) = (0x80, (byte)random.Next(256));
                    break;
                case 3:
                    random.NextBytes(header.AsSpan(random.Next(500), 12));
                    break;
            }
        }
    }

    private static byte[] Gzip(byte[] content)
    {
        var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
        {
            gzip.Write(content);
        }

        return packed.ToArray();
    }

    private static byte[] Zstd(byte[] content)
    {
        using var compressor = new ZstdSharp.Compressor(level: 1);
        return compressor.Wrap(content).ToArray();
    }
}
