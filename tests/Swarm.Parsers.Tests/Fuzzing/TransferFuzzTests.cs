using System.Text;
using Swarm.Engine.Volumes.Transfer;

namespace Swarm.Parsers.Tests.Fuzzing;

public sealed class TransferFuzzTests(ITestOutputHelper output)
{
    [Fact]
    public void Transfers_of_volumes_are_read_to_their_end_or_refused() =>
        new Fuzzer(output).Run(2_000, Target.Of<IOException>("volume transfer", Transfer, Read));

    private static string Transfer(Random random)
    {
        var stream = new MemoryStream();
        var writer = new TreeWriter(stream);
        for (var entries = random.Next(4); entries > 0; entries--)
        {
            var attributes = Enumerable.Range(0, random.Next(3)).Select(number => ($"user.{number}", Noise()));
            writer.Write(new TreeEntry(Noise(), random.Next(), Noise()) { Size = random.NextInt64(), Attributes = [.. attributes] });
            for (var blocks = random.Next(3); blocks > 0; blocks--)
            {
                var content = Noise();
                writer.Write(TreeBlock.Of(random.NextInt64(), content), random.Next(2) == 0 ? content : []);
            }
        }

        writer.Finish();
        return Mutation.Sometimes(Encoding.Latin1.GetString(stream.ToArray()), random);

        byte[] Noise() => random.GetItems<byte>([0, 1, 2, 4, 97, 255], random.Next(1, 20));
    }

    private static void Read(string text)
    {
        var reader = new TreeReader(new MemoryStream(Encoding.Latin1.GetBytes(text)));
        while (reader.ReadEntry() is not null)
        {
            // The reader skips the other blocks.
            if (reader.ReadBlock(out var content) is { } block)
            {
                Assert.True(block is { Offset: >= 0, Length: > 0 and <= TreeBlock.MaxLength });
                Assert.True(content.IsEmpty || content.Length == block.Length);
            }
        }
    }
}
