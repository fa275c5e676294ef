using System.Runtime.InteropServices;

namespace Swarm.Linux;

/// <summary>Converts errno(3) to exceptions, and names the values that callers distinguish.</summary>
public static class LinuxError
{
    public const int NoEntry = 2,
        NoProcess = 3,
        Interrupted = 4,
        InputOutput = 5,
        Again = 11,
        AccessDenied = 13,
        Busy = 16,
        CrossDevice = 18,
        NoDevice = 19,
        Invalid = 22,
        NoSpace = 28,
        QuotaExceeded = 122,
        BrokenPipe = 32,
        NotImplemented = 38,
        ConnectionReset = 104;

    /// <summary>Returns the error of the last P/Invoke call on this thread. Its HResult is the errno.</summary>
    public static IOException Last(string what) => Of(what, Marshal.GetLastPInvokeError());

    /// <summary>
    /// Returns whether an operation failed for lack of disk space (ENOSPC, EDQUOT). .NET's own exceptions also have the
    /// errno as their HResult.
    /// </summary>
    public static bool IsNoSpace(Exception failure) => failure is IOException { HResult: NoSpace or QuotaExceeded };

    public static IOException Of(string what, int errno) => new($"{what}: {Marshal.GetPInvokeErrorMessage(errno)}", errno);
}
