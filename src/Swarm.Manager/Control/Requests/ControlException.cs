using Swarm.Linux;

namespace Swarm.Manager.Control.Requests;

/// <summary>
/// An error response of the cluster's control API, with the HTTP status and the text that Docker returns (SwarmKit's
/// text, including its gRPC code).
/// </summary>
public sealed class ControlException(int status, string message, Exception? inner = null) : Exception(UrlPasswords.Mask(message), inner)
{
    /// <summary>HTTP status, such as 400, 404, 409, 500 or 501.</summary>
    public int Status { get; } = status;

    /// <summary>The message without its gRPC code.</summary>
    public string Reason => Message.Split(" desc = ", 2)[^1];

    public static ControlException Invalid(string text) => new(400, $"rpc error: code = InvalidArgument desc = {text}");

    internal static ControlException FailedPrecondition(string text) => new(400, $"rpc error: code = FailedPrecondition desc = {text}");

    internal static ControlException AlreadyExists(string text) => new(409, $"rpc error: code = AlreadyExists desc = {text}");

    internal static ControlException NotFound(string text) => new(404, text);

    internal static ControlException Unknown(string text) => new(500, $"rpc error: code = Unknown desc = {text}");

    internal static ControlException NotSupported(string text) => new(501, text);
}
