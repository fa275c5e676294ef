using System.Buffers.Text;
using System.Net;
using System.Net.Http.Headers;
using System.Text;

namespace Swarm.Registry;

/// <summary>
/// What the nodes of a lab and its machine agree on. The machine serves the reading part of the distribution specification below
/// /v2/HOST/, for any registry HOST. A request for a blob names the blob's size, and credentials and errors pass unchanged.
/// </summary>
public static class MachineProtocol
{
    /// <summary>Status of a failure. Nodes do not repeat such a request, because the machine already has.</summary>
    public const HttpStatusCode Failed = HttpStatusCode.FailedDependency;

    /// <summary>Header with the <see cref="RegistryFault"/> of a failure. The body is its message.</summary>
    public const string FaultHeader = "Swarm-Registry-Fault";

    /// <summary>Query parameter with the size of a blob in bytes.</summary>
    public const string SizeParameter = "size";

    /// <summary>Path below /v2/HOST/ that checks credentials. The response is the refresh token, if there is one.</summary>
    public const string Login = "login";

    private const string Scheme = "Swarm";

    /// <summary>Reads the Authorization header of a node. Returns <c>null</c> if it has no credentials.</summary>
    /// <exception cref="FormatException">The header is malformed.</exception>
    public static RegistryCredentials? Credentials(string? header)
    {
        if (header?.Split(' ') is not [Scheme, var value])
        {
            return null;
        }

        var fields = Array.ConvertAll(value.Split('.'), field => Encoding.UTF8.GetString(Base64Url.DecodeFromChars(field)));
        if (fields is not [var user, var password, var identityToken, var registryToken])
        {
            throw new FormatException("malformed credentials");
        }

        return new RegistryCredentials
        {
            User = user,
            Password = password,
            IdentityToken = identityToken,
            RegistryToken = registryToken,
        };
    }

    internal static AuthenticationHeaderValue? Header(RegistryCredentials? credentials)
    {
        if (credentials is null)
        {
            return null;
        }

        string[] fields = [credentials.User, credentials.Password, credentials.IdentityToken, credentials.RegistryToken];
        return new(Scheme, string.Join('.', fields.Select(field => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(field)))));
    }

    /// <summary>Returns the fault that a response of the machine reports, or <c>null</c> for any other response.</summary>
    internal static RegistryFault? FaultOf(HttpResponseMessage response) =>
        response.StatusCode == Failed
        && response.Headers.TryGetValues(FaultHeader, out var values)
        && Enum.TryParse<RegistryFault>(values.First(), out var fault)
            ? fault
            : null;
}
