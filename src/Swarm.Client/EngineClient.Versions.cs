namespace Swarm.Api.Client;

/// <summary>Negotiates the API version with older engines.</summary>
public sealed partial class EngineClient
{
    private const string Newest = "1.51";

    /// <summary>Precedes the engine's newest version in its error message for a client that is too new.</summary>
    private const string SupportedVersion = "Maximum supported API version is ";

    private volatile string _version = Newest;
    private volatile bool _isAccepted;

    /// <summary>
    /// API version of the requests. If the engine does not support it, the client changes to the engine's newest one.
    /// </summary>
    public string ApiVersion
    {
        get => _version;
        init => _version = value;
    }

    private string Prefix => "/v" + _version;

    /// <summary>Sends a request, and repeats it if the engine only supports an older API version.</summary>
    /// <param name="canRepeat">
    /// Whether the body can be sent again. Otherwise, a ping negotiates the version first.
    /// </param>
    private async Task<T> WithVersionAsync<T>(bool canRepeat, Func<Task<T>> send, CancellationToken cancellation)
    {
        if (!canRepeat && !_isAccepted)
        {
            await PingAsync(cancellation);
        }

        var sent = _version;
        T answer;
        try
        {
            answer = await send();
        }
        catch (EngineClientException e) when (TryChangeVersion(e, sent))
        {
            answer = await send();
        }

        _isAccepted = true;
        return answer;
    }

    /// <summary>Changes to the API version that the error names. Returns false if it names none, or the one that was sent.</summary>
    /// <param name="sent">The version of the refused request. A concurrent request may have changed the current one since.</param>
    private bool TryChangeVersion(EngineClientException error, string sent)
    {
        var at = error.Message.IndexOf(SupportedVersion, StringComparison.Ordinal);
        var version = at < 0 ? sent : error.Message[(at + SupportedVersion.Length)..].TrimEnd();
        if (version == sent || !System.Version.TryParse(version, out _))
        {
            return false;
        }

        _version = version;
        return true;
    }
}
