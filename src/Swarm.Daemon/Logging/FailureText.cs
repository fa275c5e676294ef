using System.Net.Sockets;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Swarm.Linux;

namespace Swarm.Daemon.Logging;

/// <summary>Decides how much of an exception the log shows. A stack trace there always means a fault of Swarm.</summary>
internal static class FailureText
{
    /// <summary>EPERM. Even root gets it for an immutable file.</summary>
    private const int NotPermitted = 1;

    /// <summary>EROFS. After an error, ext4 mounts itself read-only.</summary>
    private const int ReadOnlyFileSystem = 30;

    /// <summary>ENFILE and EMFILE.</summary>
    private const int SystemFileLimit = 23,
        ProcessFileLimit = 24;

    /// <summary>Returns only the messages for a fault of the machine, and a handled failure with an outside cause.</summary>
    internal static string Of(Exception failure, LogLevel level)
    {
        var isHandled = level is LogLevel.Information or LogLevel.Warning;
        if (!(isHandled && IsOrdinary(failure)) && !IsOfMachine(failure.GetBaseException()))
        {
            return failure.ToString();
        }

        var cause = failure.GetBaseException().Message;
        return failure.Message.Contains(cause, StringComparison.Ordinal) ? failure.Message : $"{failure.Message}: {cause}";
    }

    private static bool IsOfMachine(Exception cause) =>
        LinuxError.IsNoSpace(cause)
        || cause
            is IOException { HResult: LinuxError.InputOutput or NotPermitted or ReadOnlyFileSystem or SystemFileLimit or ProcessFileLimit }
        || cause is SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse or SocketError.TooManyOpenSockets };

    private static bool IsOrdinary(Exception failure) =>
        failure
            is IOException
                or UnauthorizedAccessException
                or InvalidDataException
                or SocketException
                or HttpRequestException
                or TimeoutException
                or OperationCanceledException
                or JsonException
        || failure.GetType().Namespace?.StartsWith("Swarm.", StringComparison.Ordinal) == true;
}
