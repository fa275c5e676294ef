using MessagePack;

namespace Swarm.Rpc.Images;

/// <summary>The managers' endpoint for webhooks that arrive at the HTTP proxy of a node. All managers respond.</summary>
public interface IUpdateHooks
{
    /// <summary>Checks the tag of a service's image if the token is that of its webhook.</summary>
    Task<UpdateHookResponse> CallHookAsync(UpdateHookRequest request, CancellationToken cancellation);
}

[MessagePackObject]
public sealed record UpdateHookRequest
{
    /// <summary>The service's name or id.</summary>
    [Key(0)]
    public string Service { get; init; } = "";

    [Key(1)]
    public string Token { get; init; } = "";

    /// <summary>The caller's IP address.</summary>
    [Key(2)]
    public string Address { get; init; } = "";

    public override string ToString() => $"UpdateHookRequest {{ Service = {Service} }}";
}

[MessagePackObject]
public sealed record UpdateHookResponse
{
    /// <summary>The HTTP status for the caller.</summary>
    [Key(0)]
    public int Status { get; init; }

    [Key(1)]
    public string Text { get; init; } = "";
}
