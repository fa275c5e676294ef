using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Swarm.Networking.Overlay.Sealing;

/// <summary>Encrypts and decrypts the datagrams of one session. Not thread-safe.</summary>
internal sealed class SessionCipher : IDisposable
{
    private readonly PacketCipher _cipher;

    /// <param name="secret">The network's key.</param>
    public SessionCipher(ReadOnlySpan<byte> secret, int vni, long keyNumber, UInt128 session)
    {
        Span<byte> salt = stackalloc byte[SealedFormat.SessionBytes],
            key = stackalloc byte[PacketCipher.KeyBytes];
        BinaryPrimitives.WriteUInt128BigEndian(salt, session);
        HKDF.DeriveKey(
            HashAlgorithmName.SHA256,
            secret,
            key,
            salt,
            Encoding.ASCII.GetBytes($"swarm overlay {SealedFormat.Version} {vni} {keyNumber}")
        );
        _cipher = new PacketCipher(key, PacketCipher.CanBeDirect);
        CryptographicOperations.ZeroMemory(key);
    }

    /// <param name="datagram">The header, the packet, and space for the tag.</param>
    /// <param name="length">Bytes of the packet.</param>
    public void Seal(Span<byte> datagram, int length)
    {
        Span<byte> nonce = stackalloc byte[PacketCipher.NonceBytes];
        Nonce(datagram, nonce);
        _cipher.Encrypt(
            nonce,
            datagram.Slice(SealedFormat.HeaderBytes, length),
            datagram.Slice(SealedFormat.HeaderBytes + length, SealedFormat.TagBytes),
            datagram[..SealedFormat.HeaderBytes]
        );
    }

    /// <summary>Decrypts a datagram into <paramref name="packet"/>. Returns false if it is forged or damaged.</summary>
    public bool Open(Span<byte> datagram, Span<byte> packet)
    {
        Span<byte> nonce = stackalloc byte[PacketCipher.NonceBytes];
        Nonce(datagram, nonce);
        return _cipher.TryDecrypt(
            nonce,
            datagram[SealedFormat.HeaderBytes..^SealedFormat.TagBytes],
            datagram[^SealedFormat.TagBytes..],
            packet,
            datagram[..SealedFormat.HeaderBytes]
        );
    }

    public void Dispose() => _cipher.Dispose();

    private static void Nonce(ReadOnlySpan<byte> datagram, Span<byte> nonce)
    {
        nonce[..4].Clear();
        datagram.Slice(SealedFormat.CounterAt, sizeof(ulong)).CopyTo(nonce[4..]);
    }
}
