using Grpc.Core;

namespace Swarm.Rpc.Wire;

public sealed class RpcMethod<TRequest, TResponse>(
    MethodType type,
    string service,
    string name,
    Marshaller<TRequest> request,
    Marshaller<TResponse> response
) : Method<TRequest, TResponse>(type, service, name, request, response)
    where TRequest : class
    where TResponse : class
{
    /// <summary>
    /// The same method, as it is given to gRPC. That library has generic virtual methods, for which a native program builds dozens of
    /// types at run time. With one pair of types for all methods, it does so once.
    /// </summary>
    internal Method<object, object> Untyped { get; } =
        new(type, service, name, Marshallers.Untyped(request), Marshallers.Untyped(response));
}
