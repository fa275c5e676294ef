using System.Reflection;
using Swarm.Api.Client;

namespace Swarm.Lab.Tests.Released;

/// <summary>Programs compiled against an earlier commit find the types and members that they use.</summary>
public sealed class ClientTypesTests
{
    private static readonly string[] Namespaces = ["Swarm.Api.Client", "Swarm.Api.Wire", "Swarm.Lab"];

    /// <param name="commit">Names the file that lists the public members at that commit.</param>
    [Theory]
    [InlineData("25764fb")]
    public void Members_for_client_programs_keep_their_signatures(string commit)
    {
        var members = new[] { typeof(EngineClient).Assembly, typeof(Api.Wire.Service).Assembly, typeof(Lab).Assembly }
            .SelectMany(Members)
            .ToHashSet();
        var released = File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Released", commit + ".txt"));
        Assert.Empty(released.Except(members));
    }

    private static IEnumerable<string> Members(Assembly assembly) =>
        assembly.ExportedTypes.Where(type => Namespaces.Contains(type.Namespace)).SelectMany(Members);

    private static IEnumerable<string> Members(Type type) =>
        type.GetMembers(BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly)
            .Select(member => $"{type.FullName}: {member}")
            .Prepend(type.FullName!);
}
