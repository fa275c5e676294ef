using Microsoft.AspNetCore.Http;

namespace Swarm.RegistryServer.Http;

/// <summary>An error response with a code of the OCI distribution specification.</summary>
public sealed class RegistryError(int status, string code, string message) : Exception(message)
{
    /// <summary>The code for content that does not match its digest.</summary>
    internal const string WrongDigest = "DIGEST_INVALID";

    /// <summary>The code for a push that would exceed a quota.</summary>
    internal const string Denied = "DENIED";

    public int Status { get; } = status;

    internal string Code { get; } = code;

    /// <summary>The value for the header Retry-After, if any.</summary>
    internal int? RetrySeconds { get; private init; }

    internal static RegistryError NameInvalid(string name) =>
        new(StatusCodes.Status400BadRequest, "NAME_INVALID", $"invalid repository name \"{name}\"");

    internal static RegistryError NameUnknown(string name) =>
        new(StatusCodes.Status404NotFound, "NAME_UNKNOWN", $"repository {name} not found");

    internal static RegistryError BlobUnknown(string digest) =>
        new(StatusCodes.Status404NotFound, "BLOB_UNKNOWN", $"blob {digest} not found in this repository");

    internal static RegistryError ManifestUnknown(string reference) =>
        new(StatusCodes.Status404NotFound, "MANIFEST_UNKNOWN", $"manifest {reference} not found");

    internal static RegistryError ManifestInvalid(string problem) =>
        new(StatusCodes.Status400BadRequest, "MANIFEST_INVALID", $"invalid manifest: {problem}");

    internal static RegistryError DigestInvalid(string problem) => new(StatusCodes.Status400BadRequest, WrongDigest, problem);

    internal static RegistryError UploadUnknown() =>
        new(
            StatusCodes.Status404NotFound,
            "BLOB_UPLOAD_UNKNOWN",
            "this manager has no such upload: it has expired, or another manager received its first part"
        );

    internal static RegistryError QuotaExceeded(string repository) =>
        new(StatusCodes.Status403Forbidden, Denied, $"repository {repository} would exceed its quota");

    internal static RegistryError TooManyRequests(string reason, int retrySeconds) =>
        new(StatusCodes.Status429TooManyRequests, "TOOMANYREQUESTS", reason) { RetrySeconds = retrySeconds };

    internal static RegistryError Unavailable(string reason) => new(StatusCodes.Status503ServiceUnavailable, "UNAVAILABLE", reason);
}
