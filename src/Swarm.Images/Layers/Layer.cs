using System.Text;
using System.Text.Json.Serialization;
using Swarm.Registry;

namespace Swarm.Images.Layers;

/// <summary>An extracted layer.</summary>
/// <param name="ChainId">Identifies the layer together with all layers below it.</param>
/// <param name="Size">Bytes of file content.</param>
/// <param name="Path">The layer's directory, in overlayfs format.</param>
public sealed record Layer(Digest ChainId, Digest DiffId, long Size, string Path);

/// <summary>Computes identifiers of layer stacks (OCI image-spec, config.md, "Layer ChainID").</summary>
internal static class ChainId
{
    /// <summary>Returns the chain id of each layer, lowest first.</summary>
    public static IReadOnlyList<Digest> Of(IEnumerable<Digest> diffIds)
    {
        var chain = new List<Digest>();
        foreach (var diffId in diffIds)
        {
            chain.Add(chain.Count == 0 ? diffId : Digest.Of(Encoding.ASCII.GetBytes($"{chain[^1]} {diffId}")));
        }

        return chain;
    }
}

/// <summary>The file layer.json beside an extracted layer.</summary>
/// <param name="HasExactRoot">False in the files of versions whose umask could change the mode of the root.</param>
internal sealed record LayerFile(string DiffId, long Size, bool HasExactRoot);

/// <summary>The file lower.json beside a container's writable layer: chain ids, lowest first.</summary>
/// <param name="HasExactRoot">False in the files of versions whose umask could change the mode of the root.</param>
internal sealed record LowerFile(string[] Layers, bool HasExactRoot);

[JsonSerializable(typeof(LayerFile))]
[JsonSerializable(typeof(LowerFile))]
internal sealed partial class LayerJson : JsonSerializerContext;
