using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Swarm.Networking.Dns;
using Swarm.Proxy.Tls;

namespace Swarm.Parsers.Tests.Fuzzing;

public sealed class NetworkFuzzTests(ITestOutputHelper output)
{
    private static readonly Grammar Grammar = new(
        """
        name → web ¦ tasks.«name» ¦ «name».«name» ¦ «number».«number».0.10.in-addr.arpa ¦ «nibbles»«nibbles»«nibbles»«nibbles»ip6.arpa ¦ É
        nibbles → 0.1.2.3.a.b.c.F. ¦ 0.0.0.0.0.0.0.«number».
        """
    );

    private const string AcmeExtension = "\0\u0010\0\u000d\0\u000b\u000aacme-tls/1";

    [Fact]
    public void Messages_of_strangers_are_read_or_ignored() =>
        new Fuzzer(output).Run(
            40_000,
            new Target("dns", Query, Answer, Refusal: null, Target.Small),
            new Target("client hello", Hello, IsAcme, Refusal: null, Target.Small)
        );

    private static string Word(int value) => $"{(char)((value >> 8) & 0xFF)}{(char)(value & 0xFF)}";

    private static string Noise(Random random, int most) => Texts.Each(random.Next(most), _ => $"{(char)random.Next(256)}");

    private static string Query(Random random)
    {
        var records = random.Next(4);
        var header = Word(random.Next()) + Word(0x100) + Word(1) + Word(0) + Word(0) + Word(random.Next(8) == 0 ? 0xFFFF : records);
        return Mutation.Sometimes(header + Name() + Word(random.Next(30)) + Word(1) + Texts.Each(records, _ => Resource()), random);

        string Name() => Encoding.Latin1.GetString(DnsQuery.Encode(Grammar.Generate("name", random)));

        string Resource()
        {
            var (data, owner) = (Noise(random, 20), random.GetItems([Name(), "\0", Word(0xC000 + random.Next(40))], 1)[0]);
            return owner + Word(random.Next(40, 43)) + Word(random.Next()) + Word(0) + Word(0) + Word(data.Length) + data;
        }
    }

    private static bool Answer(string text)
    {
        var message = Encoding.Latin1.GetBytes(text);
        if (DnsQuery.Parse(message) is not { } query)
        {
            return false;
        }

        query.ReversedAddress();
        Assert.InRange(query.Name.Length, 0, 255);
        var answer = query.Answer(Enumerable.Repeat(new byte[16], 50), query.LargestAnswer);
        Assert.InRange(answer.Length, query.QuestionEnd, query.LargestAnswer);
        Assert.Equal(message[DnsQuery.HeaderBytes..query.QuestionEnd], answer[DnsQuery.HeaderBytes..query.QuestionEnd]);

        // Two servers that took answers for queries would talk to each other for ever.
        Assert.Null(DnsQuery.Parse(answer));
        return true;
    }

    private static string Hello(Random random)
    {
        var body = Noise(random, 100) + (random.Next(2) == 0 ? AcmeExtension : "") + Noise(random, 100);
        return Mutation.Sometimes("\u0016" + Word(0x301) + Word(body.Length) + body + Noise(random, 4), random);
    }

    private static bool IsAcme(string text)
    {
        // Small segments put borders into the header and the extension.
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0, minimumSegmentSize: 16));
        foreach (var chunk in Encoding.Latin1.GetBytes(text).Chunk(7))
        {
            pipe.Writer.Write(chunk);
        }

        pipe.Writer.Complete();
        var isAcme = ClientHello.IsAcmeAsync(pipe.Reader, CancellationToken.None).GetAwaiter().GetResult();
        Assert.True(!isAcme || text.Contains(AcmeExtension, StringComparison.Ordinal));
        Assert.True(pipe.Reader.TryRead(out var left));
        Assert.Equal(text.Length, left.Buffer.Length);
        pipe.Reader.Complete();
        return isAcme;
    }
}
