using System.Security.Cryptography;
using System.Text;

namespace Swarm.Proxy.Tests.Differential;

/// <summary>What one end has received so far.</summary>
internal sealed class Seen
{
    /// <summary>The headers that the guide lets the proxy add or change.</summary>
    private static readonly string[] OfProxy =
    [
        "x-forwarded-for",
        "x-forwarded-proto",
        "x-forwarded-host",
        "connection",
        "transfer-encoding",
        "date",
    ];

    internal string? Line { get; set; }

    internal List<(string Name, string Value)> Fields { get; } = [];

    internal string Body { get; set; } = "";

    internal bool IsComplete { get; set; }

    internal string? this[string name] => Fields.Find(one => one.Name == name).Value;

    internal void Add(string name, string value) => Fields.Add((name.ToLowerInvariant(), value));

    /// <summary>Only the order of fields with the same name has a meaning.</summary>
    public override string ToString() =>
        $"{Line}\n{string.Join('\n', Fields.Where(one => !OfProxy.Contains(one.Name)).OrderBy(one => one.Name, StringComparer.Ordinal))}\n"
        + $"{Body.Length} bytes {Convert.ToHexString(SHA256.HashData(Encoding.Latin1.GetBytes(Body)))}";
}
