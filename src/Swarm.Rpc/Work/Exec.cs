using System.Collections.Immutable;
using MessagePack;

namespace Swarm.Rpc.Work;

/// <summary>
/// One of the following: the command (first message only), data for its standard input, the end of that input, or a new
/// terminal size.
/// </summary>
[MessagePackObject]
public sealed record ExecInput
{
    [Key(0)]
    public ExecCommand? Command { get; init; }

    [Key(1)]
    public byte[] Stdin { get; init; } = [];

    [Key(2)]
    public bool IsStdinOver { get; init; }

    [Key(3)]
    public TerminalSize? Size { get; init; }
}

[MessagePackObject]
public sealed record ExecCommand
{
    [Key(0)]
    public string TaskId { get; init; } = "";

    [Key(1)]
    public ImmutableArray<string> Arguments { get; init; } = [];

    [Key(2)]
    public ImmutableArray<string> Env { get; init; } = [];

    [Key(3)]
    public string User { get; init; } = "";

    [Key(4)]
    public string WorkingDir { get; init; } = "";

    [Key(5)]
    public bool Tty { get; init; }

    [Key(6)]
    public bool Privileged { get; init; }

    [Key(7)]
    public bool Stdin { get; init; }

    [Key(8)]
    public TerminalSize? Size { get; init; }

    [Key(9)]
    public string DetachKeys { get; init; } = "";

    [Key(10)]
    public bool Stdout { get; init; } = true;

    [Key(11)]
    public bool Stderr { get; init; } = true;

    /// <summary>Whether the command, and all that it has started in its terminal, is killed when the call ends.</summary>
    [Key(12)]
    public bool EndsWithClient { get; init; }

    /// <summary>Whether the call runs nothing, but attaches to the container, which has not started. It ends with the call.</summary>
    [Key(13)]
    public bool IsMainProcess { get; init; }
}

[MessagePackObject]
public sealed record TerminalSize
{
    [Key(0)]
    public int Rows { get; init; }

    [Key(1)]
    public int Columns { get; init; }
}

/// <summary>
/// Output in the format of the engine's exec stream (raw for a terminal, otherwise multiplexed), and finally the exit
/// code.
/// </summary>
[MessagePackObject]
public sealed record ExecOutput
{
    [Key(0)]
    public byte[] Bytes { get; init; } = [];

    /// <summary>Set only in the last message, if the command was run and has exited.</summary>
    [Key(1)]
    public int? ExitCode { get; init; }

    [Key(2)]
    public int Pid { get; init; }
}
