using System.Text;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.Parsers.Tests.Fuzzing;

public sealed class ImageFuzzTests(ITestOutputHelper output)
{
    private static readonly Grammar Grammar = new(
        """
        manifest → {"schemaVersion": 2, «kind»«annotations»}
        kind → "config": «descriptor», "layers": [«descriptor»«next*»] ¦ "mediaType": «type», "manifests": [«descriptor»«next*»]
          ¦ "manifests": «any» ¦ "mediaType": «type», "config": «any», "layers": «any»
        next → , «descriptor»
        descriptor → {"mediaType": «type», "digest": «digest», "size": «number»«platform»«annotations»} ¦ {"digest": «digest»} ¦ {} ¦ «any»
        type → "application/vnd.oci.image.index.v1+json" ¦ "application/vnd.oci.image.manifest.v1+json" ¦ "" ¦ «string»
          ¦ "application/vnd.docker.distribution.manifest.v2+json" ¦ "application/vnd.docker.image.rootfs.diff.tar.gzip"
        digest → "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef" ¦ «string»
        platform → ¦ , "platform": {"os": "linux", "architecture": «architecture», "variant": «variant»} ¦ , "platform": «any»
        architecture → "amd64" ¦ "arm" ¦ "arm64" ¦ «string»
        variant → "" ¦ "v«number»" ¦ "«number»" ¦ "v8.«number»" ¦ null
        annotations → ¦ , "annotations": {"vnd.docker.reference.type": «any»}
        config → {"rootfs": {"type": "layers", "diff_ids": [«digest»]}«field*»}
        field → , "config": {«setting»} ¦ , "config": «any» ¦ , "created": «time» ¦ , "history": [{"created": «time»}, «any»]
          ¦ , "os": «any»
          ¦ , "architecture": «architecture», "variant": «variant»
        setting → "Env": [«string», null] ¦ "Cmd": «any» ¦ "Labels": {«string»: «any»} ¦ "ExposedPorts": {«string»: «any»}
          ¦ "Volumes": «any»
          ¦ "Healthcheck": {"Test": «any», "Interval": «number», "Retries": «number»}
        time → "2020-01-02T03:04:05.123456789Z" ¦ "0001-01-01T00:00:00+14:00" ¦ "9999-12-31T23:59:59-14:00" ¦ «any»
        any → null ¦ «string» ¦ «number» ¦ true ¦ {} ¦ [] ¦ [«any», «any»] ¦ {«string»: «any»}
        string → "a" ¦ "" ¦ "\u0000" ¦ "\ud83d" ¦ "😀" ¦ "80/tcp"
        challenge → Bearer realm="https://a.test/token"«parameter*» ¦ Basic ¦ Basic realm=a«parameter*»
        parameter → ,service="a" ¦ , scope="a:b,c" ¦ ,a= ¦ ,="
        """
    );

    [Fact]
    public void What_registries_send_is_read_or_refused() =>
        new Fuzzer(output).Run(
            12_000,
            Target.Of<InvalidDataException>("manifest", Grammar.Of("manifest"), ReadManifest),
            Target.Of<InvalidDataException>("config", Grammar.Of("config"), ReadConfig),
            new Target("challenge", Grammar.Of("challenge"), text => Challenge.Parse(text) is not null, Refusal: null, Target.Small)
        );

    private static void ReadManifest(string text)
    {
        var manifest = Manifest.Parse(Encoding.UTF8.GetBytes(text));
        Assert.Equal(manifest.LayersSize, Manifest.Parse(manifest.ToJson()).LayersSize);
        manifest.ToOci();
        manifest.For("linux", "arm", "v7");
        ImagePlatform.Processor.Choose(manifest);
        manifest.Manifests?.ForEach(entry => Attestation.IsAttestation(entry));
    }

    private static void ReadConfig(string text)
    {
        var document = ImageConfigDocument.Parse(Encoding.UTF8.GetBytes(text));
        document.ToConfig();
        ImagePlatform.Of(document);
        Assert.DoesNotContain(null, document.History ?? []);
        Assert.Equal(
            document.DiffIds,
            ImageConfigDocument.Parse((document with { Config = ImageCommitter.ToElement(new()) }).ToJson()).DiffIds
        );
    }
}
