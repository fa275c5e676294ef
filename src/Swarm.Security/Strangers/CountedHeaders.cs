using System.Text;

namespace Swarm.Security.Strangers;

/// <summary>
/// Decodes the headers of one connection as Latin-1, and counts them against its share. Kestrel frees the buffer of each header that it
/// has decoded, so this is the only place that sees the memory of an unfinished request.
/// </summary>
internal sealed class CountedHeaders(FairShare.Place place) : Encoding
{
    /// <summary>What the estimate for a connection includes, and the memory of a header without its characters.</summary>
    private const int Allowance = 8 << 10,
        HeaderBytes = 96;

    private long _pending;

    /// <summary>It never falls, because Kestrel keeps the strings of a request for the next one.</summary>
    private long _charged = Allowance;

    /// <summary>Returns the memory of the headers since the last call.</summary>
    internal long Take() => Interlocked.Exchange(ref _pending, 0);

    internal CountedHeaders For(string name)
    {
        Count(HeaderBytes + (sizeof(char) * name.Length));
        return this;
    }

    public override unsafe int GetChars(byte* bytes, int byteCount, char* chars, int charCount)
    {
        Count(sizeof(char) * byteCount);
        return Latin1.GetChars(bytes, byteCount, chars, charCount);
    }

    public override int GetChars(byte[] bytes, int byteIndex, int byteCount, char[] chars, int charIndex) =>
        GetChars(bytes.AsSpan(byteIndex, byteCount), chars.AsSpan(charIndex));

    public override unsafe int GetCharCount(byte* bytes, int count) => count;

    public override int GetCharCount(byte[] bytes, int index, int count) => count;

    public override int GetMaxCharCount(int byteCount) => byteCount;

    public override int GetBytes(char[] chars, int charIndex, int charCount, byte[] bytes, int byteIndex) =>
        Latin1.GetBytes(chars, charIndex, charCount, bytes, byteIndex);

    public override int GetByteCount(char[] chars, int index, int count) => count;

    public override int GetMaxByteCount(int charCount) => charCount;

    private void Count(int bytes)
    {
        if (Interlocked.Add(ref _pending, bytes) - _charged is > 0 and var more)
        {
            _charged += more;
            place.Charge(more);
        }
    }
}
