using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace Swarm.Api.Client;

/// <param name="IsError">Whether the frame comes from stderr.</param>
public readonly record struct LogFrame(bool IsError, ReadOnlyMemory<byte> Payload);

/// <summary>
/// Reads Docker's multiplexed stream. Each frame has a stream number (1 byte), three zero bytes, a big-endian length (4
/// bytes) and a payload (Engine API, ContainerAttach).
/// </summary>
public static class LogFrames
{
    private const int HeaderBytes = 8;
    private const byte StandardError = 2,
        SystemError = 3;

    /// <summary>
    /// Maximum payload of a frame, in bytes. Engines split lines into chunks of at most 16 KiB, so a longer frame means a malformed stream.
    /// </summary>
    private const int MaxPayloadBytes = 16 * 1024 * 1024;

    /// <exception cref="EngineClientException">The engine reported an error on the stream.</exception>
    /// <exception cref="InvalidDataException">The stream is not multiplexed.</exception>
    public static async IAsyncEnumerable<LogFrame> ReadAsync(Stream stream, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var header = new byte[HeaderBytes];
        while (await stream.ReadAtLeastAsync(header, HeaderBytes, throwOnEndOfStream: false, cancellation) == HeaderBytes)
        {
            var length = BinaryPrimitives.ReadUInt32BigEndian(header.AsSpan(4));
            if (header[0] > SystemError || length > MaxPayloadBytes)
            {
                throw new InvalidDataException("malformed log stream: invalid frame header");
            }

            var payload = new byte[length];
            await stream.ReadExactlyAsync(payload, cancellation);
            if (header[0] == SystemError)
            {
                throw new EngineClientException(System.Net.HttpStatusCode.OK, Encoding.UTF8.GetString(payload).TrimEnd());
            }

            yield return new LogFrame(header[0] == StandardError, payload);
        }
    }
}
