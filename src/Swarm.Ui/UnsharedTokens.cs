using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Ui;

/// <summary>
/// The file with the spent tokens that the cluster has not recorded yet, so that a restart does not revive them. It has their
/// expiry by their ID, which is no secret. A failure of the disk must not end the page or its manager. Thread-safe.
/// </summary>
internal sealed partial class UnsharedTokens(string file, ILogger logger)
{
    private readonly Lock _lock = new();
    private Dictionary<long, DateTimeOffset> _tokens = [];

    internal List<UiToken> Load()
    {
        Try(() =>
        {
            if (File.Exists(file))
            {
                _tokens = JsonSerializer.Deserialize(File.ReadAllBytes(file), TokensJson.Default.DictionaryInt64DateTimeOffset) ?? [];
            }
        });
        return [.. _tokens.Select(token => new UiToken { Id = token.Key, Expires = token.Value })];
    }

    internal void Add(UiToken token) => Change(() => _tokens[token.Id] = token.Expires);

    internal void Remove(UiToken token) => Change(() => _tokens.Remove(token.Id));

    private void Change(Action change) =>
        Try(() =>
        {
            change();
            if (_tokens.Count == 0)
            {
                File.Delete(file);
            }
            else
            {
                DurableFile.Write(file, JsonSerializer.SerializeToUtf8Bytes(_tokens, TokensJson.Default.DictionaryInt64DateTimeOffset));
            }
        });

    private void Try(Action access)
    {
        try
        {
            lock (_lock)
            {
                access();
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            LogFailed(file, e.Message);
        }
    }

    [LoggerMessage(8106, LogLevel.Error, "A logout without a leader may not outlast a restart, because {File} cannot be used: {Reason}")]
    private partial void LogFailed(string file, string reason);

    [JsonSerializable(typeof(Dictionary<long, DateTimeOffset>))]
    private sealed partial class TokensJson : JsonSerializerContext;
}
