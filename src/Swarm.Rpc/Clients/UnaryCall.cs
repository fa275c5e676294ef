using System.Globalization;
using Grpc.Core;
using Grpc.Net.Client;
using Swarm.Rpc.Wire;

namespace Swarm.Rpc.Clients;

/// <summary>Performs a single call with a time limit and maps all network errors to <see cref="RpcFault"/>.</summary>
internal static class UnaryCall
{
    internal static async Task<TResponse> InvokeAsync<TRequest, TResponse>(
        GrpcChannel channel,
        string address,
        RpcMethod<TRequest, TResponse> method,
        TRequest request,
        TimeSpan timeout,
        TimeProvider time,
        CancellationToken cancellation,
        Metadata? headers = null
    )
        where TRequest : class
        where TResponse : class
    {
        using var timeoutSource = new CancellationTokenSource(timeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeoutSource.Token);
        try
        {
            using var call = channel
                .CreateCallInvoker()
                .AsyncUnaryCall(method.Untyped, null, new CallOptions(headers, cancellationToken: linked.Token), request);
            return (TResponse)await call.ResponseAsync;
        }
        catch (RpcException failure)
        {
            throw Translate(failure, address, timeout, timeoutSource.Token, cancellation);
        }
    }

    /// <summary>Distinguishes between cancellation by the caller, a timeout, and an error of the peer.</summary>
    internal static Exception Translate(
        RpcException failure,
        string address,
        TimeSpan timeout,
        CancellationToken timeoutSource,
        CancellationToken cancellation
    )
    {
        if (failure.StatusCode == StatusCode.Cancelled && cancellation.IsCancellationRequested)
        {
            return new OperationCanceledException(failure.Message, failure, cancellation);
        }

        return failure.StatusCode == StatusCode.Cancelled && timeoutSource.IsCancellationRequested
            ? new RpcFault(
                RpcStatus.Unavailable,
                string.Create(CultureInfo.InvariantCulture, $"{address} did not respond within {timeout.TotalSeconds:0.#} s"),
                inner: failure
            )
            : FaultTrailers.ToFault(failure, address);
    }
}
