using System.CodeDom.Compiler;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Swarm.Architecture.Tests.Promise;

/// <summary>Lists the public types of the NuGet packages, with their members. A type may move to another package.</summary>
internal static partial class MemberList
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    public static HashSet<(string Type, string Member)> OfPackages() =>
        [
            .. from type in Types()
            from member in Members(type).Append(type.IsValueType ? "(value type)" : "(type)")
            select (type.FullName!, member),
        ];

    public static IEnumerable<Type> Types()
    {
        var packaged = new Regex(
            Packaged().Match(File.ReadAllText(Path.Combine(Repository.Root, "Directory.Build.props"))).Groups[1].Value
        );
        var assemblies = ArrowsTests.Names.Where(name => packaged.IsMatch(name)).Select(Assembly.Load);
        return assemblies.SelectMany(assembly => assembly.ExportedTypes);
    }

    /// <summary>Leaves out what the compiler derives from the other members, such as the equality of a record.</summary>
    private static IEnumerable<string> Members(Type type)
    {
        var members = type.IsDefined(typeof(GeneratedCodeAttribute)) ? type.GetProperties(Declared) : type.GetMembers(Declared);
        foreach (var member in members.Where(member => !member.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false)))
        {
            switch (member)
            {
                case PropertyInfo property:
                    foreach (var accessor in property.GetAccessors(nonPublic: true).Where(IsVisible))
                    {
                        yield return $"{property.Name} {accessor.Name[..3]}: {Name(property.PropertyType)}";
                    }

                    break;
                case MethodBase method when IsVisible(method) && !IsAccessor(method):
                    var parameters = method.GetParameters().Select(parameter => $"{Name(parameter.ParameterType)} {parameter.Name}");
                    yield return $"{method.Name}({string.Join(", ", parameters)}): {Name((method as MethodInfo)?.ReturnType ?? type)}";
                    break;
                case FieldInfo { IsPublic: true, IsSpecialName: false } field:
                    yield return type.IsEnum ? $"{field.Name} = {field.GetRawConstantValue()}" : $"{field.Name}: {Name(field.FieldType)}";
                    break;
                case EventInfo { AddMethod.IsPublic: true } raised:
                    yield return $"{raised.Name} event: {Name(raised.EventHandlerType!)}";
                    break;
            }
        }
    }

    private static bool IsVisible(MethodBase method) => method.IsPublic || (method.IsFamily && !method.DeclaringType!.IsSealed);

    private static bool IsAccessor(MethodBase method) =>
        method is MethodInfo { IsSpecialName: true } && !method.Name.StartsWith("op_", StringComparison.Ordinal);

    private static string Name(Type type) =>
        type.IsGenericType ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GetGenericArguments().Select(Name))}>" : type.Name;

    [GeneratedRegex("<Packaged>(.*)</Packaged>")]
    private static partial Regex Packaged();
}
