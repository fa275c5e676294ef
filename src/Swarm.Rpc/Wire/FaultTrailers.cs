using System.Globalization;
using System.Net.Sockets;
using Grpc.Core;

namespace Swarm.Rpc.Wire;

/// <summary>
/// Transfers an <see cref="RpcFault"/> in the status and trailers of gRPC. Errors without these trailers occurred
/// before a handler was reached.
/// </summary>
internal static class FaultTrailers
{
    private const string StatusKey = "swarm-status";
    private const string LeaderKey = "swarm-leader";
    private const string RemovedKey = "swarm-removed";

    internal static RpcException ToException(RpcFault fault)
    {
        var trailers = new Metadata { { StatusKey, ((int)fault.Status).ToString(CultureInfo.InvariantCulture) } };
        if (fault.LeaderAddress is { } leader)
        {
            trailers.Add(LeaderKey, leader);
        }

        if (fault.IsCallerRemoved)
        {
            trailers.Add(RemovedKey, "1");
        }

        return new RpcException(new Status(CodeOf(fault.Status), fault.Message), trailers);
    }

    internal static RpcFault ToFault(RpcException exception, string address)
    {
        if (
            int.TryParse(exception.Trailers.GetValue(StatusKey), CultureInfo.InvariantCulture, out var number)
            && Enum.IsDefined((RpcStatus)number)
        )
        {
            return new RpcFault((RpcStatus)number, exception.Status.Detail, exception.Trailers.GetValue(LeaderKey))
            {
                IsCallerRemoved = exception.Trailers.GetValue(RemovedKey) == "1",
            };
        }

        if (exception.StatusCode == StatusCode.Unimplemented)
        {
            return new RpcFault(RpcStatus.Unavailable, $"{address} runs an older version, which lacks this call", inner: exception)
            {
                IsUnknownCall = true,
            };
        }

        var cause = exception.InnerException ?? exception.Status.DebugException;
        return new RpcFault(
            RpcStatus.Unavailable,
            $"{address} did not respond: {(cause is null ? exception.Status.Detail : Describe(Innermost(cause)))}",
            inner: cause
        );
    }

    private static Exception Innermost(Exception exception) => exception.InnerException is { } inner ? Innermost(inner) : exception;

    /// <summary>The system's text for a name server that does not answer is "Resource temporarily unavailable".</summary>
    private static string Describe(Exception cause) =>
        cause is SocketException { SocketErrorCode: SocketError.TryAgain or SocketError.HostNotFound or SocketError.NoData }
            ? "the name cannot be resolved"
            : cause.Message;

    private static StatusCode CodeOf(RpcStatus status) =>
        status switch
        {
            RpcStatus.NotLeader or RpcStatus.FailedPrecondition or RpcStatus.LaterGeneration => StatusCode.FailedPrecondition,
            RpcStatus.Unavailable => StatusCode.Unavailable,
            RpcStatus.Unauthenticated => StatusCode.Unauthenticated,
            RpcStatus.PermissionDenied => StatusCode.PermissionDenied,
            RpcStatus.NotFound => StatusCode.NotFound,
            RpcStatus.InvalidArgument => StatusCode.InvalidArgument,
            RpcStatus.SessionInvalid => StatusCode.Aborted,
            _ => StatusCode.Unknown,
        };
}
