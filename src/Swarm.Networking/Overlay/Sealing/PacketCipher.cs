using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Swarm.Networking.Overlay.Sealing;

/// <summary>
/// AES-256-GCM for small messages. It makes the same calls to OpenSSL as <see cref="AesGcm"/> (EVP_EncryptInit(3), "AEAD interface").
/// That class also clears OpenSSL's error queue before each of them, which takes longer than the encryption of a packet. Not
/// thread-safe.
/// </summary>
internal sealed partial class PacketCipher : IDisposable
{
    public const int KeyBytes = 32,
        NonceBytes = 12,
        TagBytes = 16;

    private const string Library = "libcrypto.so.3";
    private const int Decrypting = 0,
        Encrypting = 1,
        GetTag = 0x10,
        SetTag = 0x11;

    private readonly Context? _context;

    /// <summary>Takes the place of the context on a machine with another version of OpenSSL.</summary>
    private readonly AesGcm? _portable;

    /// <param name="isDirect">Whether to call OpenSSL. See <see cref="CanBeDirect"/>.</param>
    public PacketCipher(ReadOnlySpan<byte> key, bool isDirect)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(key.Length, KeyBytes);
        if (!isDirect)
        {
            _portable = new AesGcm(key, TagBytes);
            return;
        }

        _context = EVP_CIPHER_CTX_new();
        Check(_context.IsInvalid ? 0 : EVP_CipherInit_ex(_context, EVP_aes_256_gcm(), 0, key, null, Encrypting));
    }

    /// <summary>Whether this machine has the version of OpenSSL that is called directly.</summary>
    public static bool CanBeDirect { get; } = NativeLibrary.TryLoad(Library, out _);

    /// <summary>Encrypts in place.</summary>
    public void Encrypt(ReadOnlySpan<byte> nonce, Span<byte> text, Span<byte> tag, ReadOnlySpan<byte> associated)
    {
        if (_context is null)
        {
            _portable!.Encrypt(nonce, text, text, tag, associated);
            return;
        }

        Transform(_context, Encrypting, nonce, text, text, associated);
        Check(EVP_CipherFinal_ex(_context, tag, out _)); // GCM has no last block to write
        Check(EVP_CIPHER_CTX_ctrl(_context, GetTag, TagBytes, tag[..TagBytes]));
    }

    /// <summary>Returns false if the message is forged or damaged. <paramref name="plain"/> must then not be used.</summary>
    public bool TryDecrypt(
        ReadOnlySpan<byte> nonce,
        ReadOnlySpan<byte> text,
        Span<byte> tag,
        Span<byte> plain,
        ReadOnlySpan<byte> associated
    )
    {
        if (_context is not null)
        {
            Transform(_context, Decrypting, nonce, text, plain, associated);
            Check(EVP_CIPHER_CTX_ctrl(_context, SetTag, TagBytes, tag[..TagBytes]));
            return EVP_CipherFinal_ex(_context, tag, out _) == 1;
        }

        try
        {
            _portable!.Decrypt(nonce, text, tag, plain, associated);
            return true;
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }
    }

    public void Dispose()
    {
        _context?.Dispose();
        _portable?.Dispose();
    }

    private static void Transform(
        Context context,
        int direction,
        ReadOnlySpan<byte> nonce,
        ReadOnlySpan<byte> input,
        Span<byte> output,
        ReadOnlySpan<byte> associated
    )
    {
        // OpenSSL takes a missing input for the end of the message.
        ArgumentOutOfRangeException.ThrowIfZero(input.Length);
        Check(EVP_CipherInit_ex(context, 0, 0, null, nonce[..NonceBytes], direction));
        Check(EVP_CipherUpdate(context, null, out _, associated, associated.Length));
        Check(EVP_CipherUpdate(context, output[..input.Length], out _, input, input.Length));
    }

    private static void Check(int result)
    {
        if (result != 1)
        {
            throw new CryptographicException("OpenSSL refuses AES-256-GCM");
        }
    }

    private sealed class Context() : SafeHandle(0, ownsHandle: true)
    {
        public override bool IsInvalid => handle == 0;

        protected override bool ReleaseHandle()
        {
            EVP_CIPHER_CTX_free(handle);
            return true;
        }
    }

    [LibraryImport(Library)]
    private static partial Context EVP_CIPHER_CTX_new();

    [LibraryImport(Library)]
    private static partial void EVP_CIPHER_CTX_free(nint context);

    [LibraryImport(Library)]
    private static partial nint EVP_aes_256_gcm();

    [LibraryImport(Library)]
    private static partial int EVP_CipherInit_ex(
        Context context,
        nint cipher,
        nint engine,
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> nonce,
        int direction
    );

    [LibraryImport(Library)]
    private static partial int EVP_CipherUpdate(Context context, Span<byte> output, out int written, ReadOnlySpan<byte> input, int length);

    [LibraryImport(Library)]
    private static partial int EVP_CipherFinal_ex(Context context, Span<byte> output, out int written);

    [LibraryImport(Library)]
    private static partial int EVP_CIPHER_CTX_ctrl(Context context, int command, int length, Span<byte> tag);
}
