using System.Net;

namespace Swarm.Api.Client;

/// <summary>The engine returned an error. Carries its message and HTTP status.</summary>
public sealed class EngineClientException(HttpStatusCode status, string message) : Exception(message)
{
    public HttpStatusCode Status { get; } = status;
}

/// <summary>The engine cannot be reached, or the connection broke before the response was complete.</summary>
public sealed class EngineUnreachableException(EngineEndpoint endpoint, Exception inner)
    : Exception($"Cannot connect to the Swarm daemon at {endpoint}. Is 'swarm daemon' running there?", inner)
{
    public EngineEndpoint Endpoint { get; } = endpoint;
}
