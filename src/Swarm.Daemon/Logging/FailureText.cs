using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Swarm.Daemon;

/// <summary>Decides how much of an exception the log shows. A stack trace there always means a fault of Swarm.</summary>
internal static class FailureText
{
    /// <summary>Returns only the messages if the code has handled the failure, and its type names a cause outside the program.</summary>
    internal static string Of(Exception failure, LogLevel level)
    {
        if (level is not (LogLevel.Information or LogLevel.Warning) || !IsOrdinary(failure))
        {
            return failure.ToString();
        }

        var cause = failure.GetBaseException().Message;
        return failure.Message.Contains(cause, StringComparison.Ordinal) ? failure.Message : $"{failure.Message}: {cause}";
    }

    private static bool IsOrdinary(Exception failure) =>
        failure
            is IOException
                or UnauthorizedAccessException
                or InvalidDataException
                or SocketException
                or HttpRequestException
                or TimeoutException
        || failure.GetType().Namespace?.StartsWith("Swarm.", StringComparison.Ordinal) == true;
}
