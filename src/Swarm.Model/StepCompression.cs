using System.IO.Compression;

namespace Swarm.Model;

/// <summary>Compresses the steps of a large deployment. Its specs repeat each other, further apart than Deflate looks back.</summary>
internal static class StepCompression
{
    internal static byte[] Compress(ImmutableArray<DeploymentStep> steps)
    {
        using var compressed = new MemoryStream();
        using (var brotli = new BrotliStream(compressed, CompressionLevel.Optimal))
        {
            brotli.Write(Codec.Serialize(new Deployment { Steps = steps }));
        }

        return compressed.ToArray();
    }

    internal static ImmutableArray<DeploymentStep> Expand(byte[] compressed)
    {
        using var brotli = new BrotliStream(new MemoryStream(compressed), CompressionMode.Decompress);
        using var plain = new MemoryStream();
        brotli.CopyTo(plain);
        return Codec.Deserialize<Deployment>(plain.ToArray()).Steps;
    }
}
