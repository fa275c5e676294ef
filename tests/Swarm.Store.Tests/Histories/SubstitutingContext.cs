using System.Reflection;
using System.Runtime.Loader;
using Mono.Cecil;
using Mono.Cecil.Cil;

namespace Swarm.Store.Tests.Histories;

/// <summary>Loads the tests, the store and DotNext a second time, with the calls that <see cref="Substitutes"/> lists redirected.</summary>
internal sealed class SubstitutingContext : AssemblyLoadContext
{
    protected override Assembly? Load(AssemblyName name)
    {
        var path = Path.Combine(AppContext.BaseDirectory, $"{name.Name}.dll");
        return name.Name!.Split('.') switch
        {
            ["DotNext", ..] or ["Swarm", "Linux"] => LoadRedirected(path),
            ["Swarm", ..] => LoadFromAssemblyPath(path),
            _ => null,
        };
    }

    private Assembly LoadRedirected(string path)
    {
        using var resolver = new DefaultAssemblyResolver();
        resolver.AddSearchDirectory(AppContext.BaseDirectory);
        using var module = ModuleDefinition.ReadModule(path, new ReaderParameters { AssemblyResolver = resolver });
        var bodies = module.GetTypes().SelectMany(type => type.Methods).Where(method => method.HasBody).Select(method => method.Body);
        foreach (var instruction in bodies.SelectMany(body => body.Instructions))
        {
            if (instruction.Operand is MethodReference called && FindSubstitute(called) is { } substitute)
            {
                (instruction.OpCode, instruction.Operand) = (OpCodes.Call, module.ImportReference(substitute));
            }
        }

        using var image = new MemoryStream();
        module.Write(image);
        image.Position = 0;
        return LoadFromStream(image);
    }

    private static MethodInfo? FindSubstitute(MethodReference called)
    {
        var name = called.FullName;
        return Substitutes
            .All.Where(one => name.EndsWith(one.Original, StringComparison.Ordinal))
            .Select(one => typeof(Substitutes).GetMethod(one.Substitute))
            .SingleOrDefault();
    }
}
