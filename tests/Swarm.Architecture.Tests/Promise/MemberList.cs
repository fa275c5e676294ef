using System.CodeDom.Compiler;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Swarm.Architecture.Tests.Promise;

/// <summary>
/// Lists the public types of the NuGet packages, with each fact that a program can rely on. A type may move to another package.
/// The SDK's tool for compatibility ignores the values of constants and of default arguments, and the public API analyzer base types.
/// </summary>
internal static partial class MemberList
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    public static HashSet<(string Type, string Member)> OfPackages() =>
        [.. from type in Types() from fact in Of(type) select (type.FullName!, fact)];

    public static IEnumerable<Type> Types()
    {
        var packaged = new Regex(
            Packaged().Match(File.ReadAllText(Path.Combine(Repository.Root, "Directory.Build.props"))).Groups[1].Value
        );
        var assemblies = ArrowsTests.Names.Where(name => packaged.IsMatch(name)).Select(Assembly.Load);
        return assemblies.SelectMany(assembly => assembly.ExportedTypes);
    }

    /// <summary>Leaves out what the compiler derives from the other members, such as the equality of a record.</summary>
    public static IEnumerable<string> Of(Type type)
    {
        var members = type.IsDefined(typeof(GeneratedCodeAttribute)) ? type.GetProperties(Declared) : type.GetMembers(Declared);
        return members
            .Where(member => !member.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false))
            .SelectMany(FactsOf)
            .Concat(Shape(type));
    }

    private static IEnumerable<string> Shape(Type type)
    {
        yield return type.IsValueType ? "(value type)" : "(type)";
        if (type.IsGenericTypeDefinition)
        {
            yield return $"(of {Constraints(type.GetGenericArguments())})";
        }

        foreach (var parent in Parents(type).Where(parent => parent.IsVisible))
        {
            yield return $"(is {Name(parent)})";
        }

        // Another required or abstract member breaks programs as a lost one does, so each of these lists is one fact.
        var constructors = type.GetConstructors(Declared).Where(IsVisible).ToList();
        if (constructors.Any(constructor => constructor.IsPublic))
        {
            var required = type.GetMembers().Where(member => member is not Type && member.IsDefined(typeof(RequiredMemberAttribute)));
            yield return $"(created with [{Names(required)}])";
        }

        if (type.IsInterface || (!type.IsSealed && constructors.Count > 0))
        {
            var inherited = type.IsInterface ? type.GetInterfaces() : [];
            var methods = inherited.Append(type).SelectMany(one => one.GetMethods(Declared & ~BindingFlags.DeclaredOnly));
            yield return $"(derived with [{Names(methods.Where(method => method.IsAbstract))}])";
        }
    }

    private static IEnumerable<Type> Parents(Type type)
    {
        if (type.IsEnum)
        {
            return [type.GetEnumUnderlyingType()];
        }

        var parents = type.GetInterfaces().ToList();
        for (var parent = type.BaseType; parent?.BaseType is not null && parent != typeof(ValueType); parent = parent.BaseType)
        {
            parents.Add(parent);
        }

        return parents;
    }

    private static IEnumerable<string> FactsOf(MemberInfo member) =>
        member switch
        {
            PropertyInfo property => property
                .GetAccessors(nonPublic: true)
                .Where(IsVisible)
                .SelectMany(accessor =>
                    Calls(accessor, $"{property.Name}{Index(property)} {Kind(accessor)}: {Name(property.PropertyType)}")
                ),
            MethodBase method when IsVisible(method) && !IsAccessor(method) => Calls(method, Signature(method)),
            FieldInfo { IsSpecialName: false } field when field.IsPublic || field.IsFamily => [Describe(field)],
            EventInfo raised when IsVisible(raised.AddMethod!) => [$"{raised.Name} event: {Name(raised.EventHandlerType!)}"],
            _ => [],
        };

    /// <summary>Lists the ways in which a program can use a method or an accessor.</summary>
    private static IEnumerable<string> Calls(MethodBase method, string signature)
    {
        signature = (method.IsStatic ? "static " : "") + (method.IsPublic ? "" : "protected ") + signature;
        yield return signature;
        if (method is { IsVirtual: true, IsFinal: false, DeclaringType: { IsSealed: false, IsInterface: false } })
        {
            yield return $"{signature}; virtual";
        }

        if (method.IsDefined(typeof(ExtensionAttribute)))
        {
            yield return $"{signature}; extension";
        }

        foreach (var parameter in method.GetParameters())
        {
            if (parameter.HasDefaultValue)
            {
                yield return $"{signature}; {parameter.Name} = {Value(parameter.RawDefaultValue)}";
            }
            else if (parameter.IsDefined(typeof(ParamArrayAttribute)) || parameter.IsDefined(typeof(ParamCollectionAttribute)))
            {
                yield return $"{signature}; params";
            }
        }
    }

    private static string Signature(MethodBase method)
    {
        var parameters = method
            .GetParameters()
            .Select(parameter => $"{Direction(parameter)}{Name(parameter.ParameterType)} {parameter.Name}");
        var arguments = method.IsGenericMethod ? Constraints(method.GetGenericArguments()) : "";
        var result = (method as MethodInfo)?.ReturnType ?? method.DeclaringType!;
        return $"{method.Name}{arguments}({string.Join(", ", parameters)}): {Name(result)}";
    }

    private static string Direction(ParameterInfo parameter) =>
        parameter switch
        {
            { IsOut: true } => "out ",
            { IsIn: true } => "in ",
            _ => "",
        };

    private static string Constraints(Type[] arguments)
    {
        var described = arguments.Select(argument =>
            string.Join(
                ' ',
                [argument.Name, $"({argument.GenericParameterAttributes})", .. argument.GetGenericParameterConstraints().Select(Name)]
            )
        );
        return $"<{string.Join(", ", described)}>";
    }

    private static string Index(PropertyInfo property) =>
        string.Concat(property.GetIndexParameters().Select(parameter => $"[{Name(parameter.ParameterType)}]"));

    private static string Kind(MethodInfo accessor) =>
        accessor.ReturnParameter.GetRequiredCustomModifiers().Contains(typeof(IsExternalInit)) ? "init" : accessor.Name[..3];

    private static string Describe(FieldInfo field) =>
        field switch
        {
            { DeclaringType.IsEnum: true } => $"{field.Name} = {field.GetRawConstantValue()}",
            { IsLiteral: true } => $"{field.Name}: {Name(field.FieldType)}; = {Value(field.GetRawConstantValue())}",
            _ => (field.IsStatic ? "static " : "") + (field.IsInitOnly ? "readonly " : "") + $"{field.Name}: {Name(field.FieldType)}",
        };

    private static string Value(object? value) =>
        value switch
        {
            null => "default",
            string or char => $"\"{value.ToString()!.ReplaceLineEndings("\\n")}\"",
            _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
        };

    private static bool IsVisible(MethodBase method) => method.IsPublic || (method.IsFamily && !method.DeclaringType!.IsSealed);

    private static bool IsAccessor(MethodBase method) =>
        method is MethodInfo { IsSpecialName: true } && !method.Name.StartsWith("op_", StringComparison.Ordinal);

    private static string Names(IEnumerable<MemberInfo> members) =>
        string.Join(", ", members.Select(member => member.Name).Order(StringComparer.Ordinal));

    private static string Name(Type type) =>
        type switch
        {
            { HasElementType: true } => Name(type.GetElementType()!) + type.Name[type.GetElementType()!.Name.Length..],
            { IsGenericType: true } => $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GetGenericArguments().Select(Name))}>",
            _ => type.Name,
        };

    [GeneratedRegex("<Packaged>(.*)</Packaged>")]
    private static partial Regex Packaged();
}
