using Swarm.Linux;

namespace Swarm.Engine.Shim;

/// <summary>
/// Passes input from clients to the process. It buffers at most one frame, and while it does, the shim reads no further
/// input.
/// </summary>
internal sealed class ShimInput(ContainerStdio stdio, bool once)
{
    private byte[] _pending = [];
    private int _start;
    private bool _ended;

    /// <summary>Whether the process does not read its input. Wait until the stream is writable.</summary>
    public bool IsBlocked => _start < _pending.Length;

    /// <summary>Passes a payload to the process. An empty one is the end of the client's input.</summary>
    public void Write(ReadOnlySpan<byte> payload)
    {
        if (payload.IsEmpty)
        {
            End();
            return;
        }

        if (stdio.AwaitsTerminal)
        {
            (_pending, _start) = (payload.ToArray(), 0);
            return;
        }

        if (stdio.Input < 0)
        {
            return;
        }

        var taken = Put(payload);
        if (taken < payload.Length && stdio.Input >= 0)
        {
            (_pending, _start) = (payload[taken..].ToArray(), 0);
        }
    }

    /// <summary>Writes buffered input once the stream is writable again.</summary>
    public void Continue()
    {
        if (!IsBlocked)
        {
            return;
        }

        _start += Put(_pending.AsSpan(_start));
        if (stdio.Input < 0 || !IsBlocked)
        {
            (_pending, _start) = ([], 0);
            if (_ended)
            {
                Close();
            }
        }
    }

    /// <summary>Handles the end of a client's input, which ends the process's input only with StdinOnce.</summary>
    public void End()
    {
        if (!once)
        {
            return;
        }

        _ended = true;
        if (!IsBlocked)
        {
            Close();
        }
    }

    private int Put(ReadOnlySpan<byte> bytes)
    {
        var written = FileDescriptors.Write(stdio.Input, bytes);
        if (written >= 0)
        {
            return written;
        }

        if (written is not (-LinuxError.Again or -LinuxError.Interrupted))
        {
            Close();
        }

        return 0;
    }

    private void Close() => stdio.CloseInput();
}
