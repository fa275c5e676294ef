using Google.Protobuf;
using Swarm.Builder;
using Swarm.BuildKit.Protocol;
using Swarm.Images;
using Swarm.Registry;

namespace Swarm.BuildKit.Builds;

/// <summary>
/// Converts the sources of a build from and to BuildKit's LLB graphs: a local image, a git repository, or a file from a web
/// server, which is extracted if it is an archive.
/// </summary>
internal static class SourceDefinition
{
    /// <summary>The LLB capabilities that are announced to clients.</summary>
    public static readonly IReadOnlyList<string> Capabilities =
    [
        "source.image",
        "source.git",
        "source.git.fullurl",
        "source.git.httpauth",
        "source.git.knownsshhosts",
        "source.git.mountsshsock",
        "source.git.subdir",
        "source.http",
        "file.base",
        "constraints",
        "meta.description",
        "platform",
        "exporter.multiple",
        "exporter.image.annotations",
        "exporter.image.attestations",
        "gc.freespacefilter",
    ];

    private const string Image = "docker-image://",
        Git = "git://",
        GitUrl = "git.fullurl",
        FileName = "http.filename";

    public static Definition Of(string imageId)
    {
        var source = new Op { Source = new SourceOp { Identifier = Image + imageId } }.ToByteString();
        var digest = Digest.Of(source.Span).ToString();
        var end = new Op { Inputs = { new Input { Digest = digest } } };
        return new Definition { Def = { source, end.ToByteString() }, Metadata = { [digest] = new OpMetadata() } };
    }

    /// <summary>Reads a graph. An empty graph results in a context with an empty image name.</summary>
    /// <exception cref="EngineException">501: the graph is not supported.</exception>
    public static NamedContext Read(Definition definition)
    {
        var steps = definition.Def.Select(Op.Parser.ParseFrom).ToList();
        return steps switch
        {
            [] => new NamedContext(Image: ""),
            [{ Source: { } source }, _] => Of(source, unpack: false),
            [{ Source: { } source }, { File.Actions: [{ Copy: { AttemptUnpack: true, Target: "/" } }] }, _] => Of(source, unpack: true),
            _ => throw EngineException.NotImplemented("custom LLB graphs are not supported: use a Dockerfile"),
        };
    }

    private static NamedContext Of(SourceOp source, bool unpack)
    {
        var identifier = source.Identifier;
        var (repository, part) = identifier.Split('#', 2) is [var before, var after] ? (before, "#" + after) : (identifier, "");
        return identifier.StartsWith(Image, StringComparison.Ordinal) ? new NamedContext(Image: identifier[Image.Length..])
            : identifier.StartsWith(Git, StringComparison.Ordinal)
                ? new NamedContext(Remote: new RemoteSource(source.Attrs.GetValueOrDefault(GitUrl, repository) + part))
            : new NamedContext(Remote: new RemoteSource(identifier, source.Attrs.GetValueOrDefault(FileName, ""), unpack));
    }
}
