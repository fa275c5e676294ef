using System.Globalization;

namespace Swarm.Manager.Operations.Tracing;

/// <summary>Where traces are sent, according to the environment variables of OpenTelemetry's specification.</summary>
public sealed class OtlpSettings
{
    private const string Prefix = "OTEL_EXPORTER_OTLP_",
        Protocol = "http/protobuf",
        ServiceName = "service.name";

    private const int DefaultTimeoutMilliseconds = 10_000;

    private OtlpSettings(Uri endpoint) => Endpoint = endpoint;

    internal Uri Endpoint { get; }

    /// <summary>They usually contain a credential.</summary>
    internal IReadOnlyList<(string Name, string Value)> Headers { get; private init; } = [];

    internal IReadOnlyList<(string Name, string Value)> Resource { get; private init; } = [];

    internal TimeSpan Timeout { get; private init; }

    /// <summary>Returns <c>null</c> if no endpoint is set or traces are switched off.</summary>
    /// <exception cref="FormatException">A variable is invalid. The message does not contain its value.</exception>
    public static OtlpSettings? Read(Func<string, string?> environment)
    {
        var isOff =
            string.Equals(Variable("OTEL_SDK_DISABLED"), "true", StringComparison.OrdinalIgnoreCase)
            || Variable("OTEL_TRACES_EXPORTER")?.Split(',', StringSplitOptions.TrimEntries).Contains("otlp") == false;
        var address = Variable(Prefix + "TRACES_ENDPOINT") ?? (Variable(Prefix + "ENDPOINT") is { } root ? TracesOf(root) : null);
        if (isOff || address is null)
        {
            return null;
        }

        if (!Uri.TryCreate(address, UriKind.Absolute, out var endpoint) || endpoint is not { Scheme: "http" or "https", UserInfo: "" })
        {
            throw new FormatException($"{Prefix}ENDPOINT must be an http or https URL without a user, such as http://collector:4318");
        }

        if (Option("PROTOCOL") is not (null or Protocol))
        {
            throw new FormatException($"{Prefix}PROTOCOL must be {Protocol}: other protocols are not supported");
        }

        var milliseconds = DefaultTimeoutMilliseconds;
        if (Option("TIMEOUT") is { } text && (!int.TryParse(text, CultureInfo.InvariantCulture, out milliseconds) || milliseconds <= 0))
        {
            throw new FormatException($"{Prefix}TIMEOUT must be a positive number of milliseconds");
        }

        var headers = Pairs(Prefix + "HEADERS", Option("HEADERS"));
        using var trial = new HttpRequestMessage();
        if (headers.Any(one => one.Value.Any(c => c is < ' ' or > '~') || !trial.Headers.TryAddWithoutValidation(one.Name, one.Value)))
        {
            throw new FormatException($"{Prefix}HEADERS has an invalid header");
        }

        var resource = Pairs("OTEL_RESOURCE_ATTRIBUTES", Variable("OTEL_RESOURCE_ATTRIBUTES"));
        var name = Variable("OTEL_SERVICE_NAME") ?? resource.Find(one => one.Name == ServiceName).Value ?? "swarm";
        return new OtlpSettings(endpoint)
        {
            Headers = headers,
            Resource = [.. resource.Prepend((Name: ServiceName, Value: name)).DistinctBy(one => one.Name)],
            Timeout = TimeSpan.FromMilliseconds(milliseconds),
        };

        string? Variable(string variable) => environment(variable) is { Length: > 0 } value ? value : null;

        string? Option(string option) => Variable($"{Prefix}TRACES_{option}") ?? Variable(Prefix + option);
    }

    private static string TracesOf(string root) => root.TrimEnd('/') + "/v1/traces";

    private static List<(string Name, string Value)> Pairs(string variable, string? text) =>
        [
            .. (text ?? "")
                .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                .Select(pair =>
                    pair.Split('=', 2, StringSplitOptions.TrimEntries) is [{ Length: > 0 } name, var value]
                        ? (name, Uri.UnescapeDataString(value))
                        : throw new FormatException($"{variable} must have the form NAME=VALUE,NAME=VALUE")
                ),
        ];
}
