using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>
/// Detects the key sequence that detaches a terminal, also when it is split across reads. The default is ctrl-p ctrl-q.
/// </summary>
public sealed class DetachKeys
{
    private readonly byte[] _sequence;
    private int _matched;

    private DetachKeys(byte[] sequence) => _sequence = sequence;

    internal ReadOnlySpan<byte> Sequence => _sequence;

    /// <param name="text">Keys such as "ctrl-p,ctrl-q"; empty for the default.</param>
    /// <exception cref="EngineException">400: a key is invalid.</exception>
    public static DetachKeys Parse(string? text)
    {
        var keys = string.IsNullOrEmpty(text) ? "ctrl-p,ctrl-q" : text;
        return new DetachKeys([.. keys.Split(',').Select(key => KeyCode(key, keys))]);
    }

    /// <summary>
    /// Returns the start of a key sequence that ends in <paramref name="input"/>, or -1 if there is none. A sequence
    /// that began in an earlier read starts at 0.
    /// </summary>
    public int Find(ReadOnlySpan<byte> input)
    {
        for (var i = 0; i < input.Length; i++)
        {
            _matched =
                input[i] == _sequence[_matched] ? _matched + 1
                : input[i] == _sequence[0] ? 1
                : 0;
            if (_matched == _sequence.Length)
            {
                _matched = 0;
                return Math.Max(0, i + 1 - _sequence.Length);
            }
        }

        return -1;
    }

    private static byte KeyCode(string key, string all)
    {
        const string control = "ctrl-";
        if (key.Length == 1)
        {
            return (byte)key[0];
        }

        if (
            key.StartsWith(control, StringComparison.Ordinal)
            && key.Length == control.Length + 1
            && key[^1] is (>= 'a' and <= 'z') or '@' or '[' or '\\' or ']' or '^' or '_'
        )
        {
            return (byte)(char.ToUpperInvariant(key[^1]) & 0x1f);
        }

        return key == "DEL" ? (byte)127 : throw EngineException.BadRequest($"Invalid detach keys ({all}) provided");
    }
}
