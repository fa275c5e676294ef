using System.Linq;
using System.Text;
using Microsoft.CodeAnalysis;

namespace Swarm.Generators;

/// <summary>Generates the statements that write and read one value of a supported type.</summary>
internal sealed class ValueCode(ITypeSymbol type, StringBuilder problems, string owner, bool shared = false)
{
    private const string Collections = "global::System.Collections.Immutable.";
    private readonly string _name = type.WithNullableAnnotation(NullableAnnotation.NotAnnotated)
        .ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat);

    internal string Write(string value, int depth)
    {
        var pad = Pad(depth);
        if (Nullable() is { } inner)
        {
            return $"{pad}if ({value} is {{ }} v{depth})\n{pad}{{\n{Of(inner).Write("v" + depth, depth + 1)}{pad}}}\n{pad}else\n"
                + $"{pad}{{\n{pad}    WriteNil(ref writer);\n{pad}}}\n";
        }

        if (type.TypeKind == TypeKind.Enum)
        {
            return $"{pad}Write{Primitive()}(ref writer, ({Underlying().ToDisplayString()}){value});\n";
        }

        if (Element("ImmutableArray") is { } element)
        {
            return $"{pad}{{\n{pad}var a{depth} = {value}.IsDefault ? [] : {value};\n"
                + $"{pad}WriteArrayHeader(ref writer, a{depth}.Length);\n{pad}foreach (var x{depth} in a{depth})\n{pad}{{\n"
                + $"{Of(element).Write("x" + depth, depth + 1)}{pad}}}\n{pad}}}\n";
        }

        if (Element("ImmutableSortedDictionary") is { } entry)
        {
            return $"{pad}WriteMapHeader(ref writer, {value}.Count);\n{pad}foreach (var e{depth} in {value})\n{pad}{{\n"
                + $"{pad}    WriteString(ref writer, e{depth}.Key);\n{Of(entry).Write($"e{depth}.Value", depth + 1)}{pad}}}\n";
        }

        return _name switch
        {
            "global::System.DateTimeOffset" => $"{pad}WriteInt64(ref writer, {value}.UtcTicks);\n",
            "global::System.TimeSpan" => $"{pad}WriteInt64(ref writer, {value}.Ticks);\n",
            "string" => $"{pad}WriteString(ref writer, {value});\n",
            "byte[]" => $"{pad}WriteBytes(ref writer, {value});\n",
            _ when Primitive() is { } primitive => $"{pad}Write{primitive}(ref writer, {value});\n",
            _ when shared && IsRecord() => $"{pad}global::Swarm.Model.Codec.WriteShared(ref writer, {value});\n",
            _ when IsRecord() => $"{pad}global::Swarm.Model.Codec.FormatterOf<{_name}>().Write(ref writer, "
                + $"{value}{(type.IsReferenceType ? "!" : "")});\n",
            _ => ReportUnsupported(),
        };
    }

    internal string Read(string target, int depth)
    {
        var pad = Pad(depth);
        if (Nullable() is { } inner)
        {
            return $"{pad}if (TryReadNil(ref reader))\n{pad}{{\n{pad}    {target} = null;\n{pad}}}\n{pad}else\n{pad}{{\n"
                + $"{pad}    {inner.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat)} n{depth} = default;\n"
                + $"{Of(inner).Read("n" + depth, depth + 1)}{pad}    {target} = n{depth};\n{pad}}}\n";
        }

        // If the record does not allow nil, keep the default value in the target.
        var fallback = type.NullableAnnotation == NullableAnnotation.Annotated ? "" : $" ?? {target}";
        if (shared)
        {
            return type.IsReferenceType
                ? $"{pad}{target} = global::Swarm.Model.Codec.ReadShared<{_name}>(ref reader, depth + 1){fallback};\n"
                : ReportUnsupported();
        }

        if (Element("ImmutableArray") is { } element)
        {
            var name = element.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat);
            return $"{pad}{{\n{pad}var c{depth} = ReadArrayHeader(ref reader);\n{pad}if (c{depth} == 0)\n{pad}{{\n"
                + $"{pad}    {target} = [];\n{pad}}}\n{pad}else\n{pad}{{\n"
                + $"{pad}    var b{depth} = {Collections}ImmutableArray.CreateBuilder<{name}>(c{depth});\n"
                + $"{pad}    for (var i{depth} = 0; i{depth} < c{depth}; i{depth}++)\n{pad}    {{\n"
                + $"{pad}        {name} x{depth} = default!;\n"
                + $"{Of(element).Read("x" + depth, depth + 2)}{pad}        b{depth}.Add(x{depth});\n{pad}    }}\n\n"
                + $"{pad}    {target} = b{depth}.MoveToImmutable();\n{pad}}}\n{pad}}}\n";
        }

        if (Element("ImmutableSortedDictionary") is { } entry)
        {
            var name = entry.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat);
            var builder = $"{Collections}ImmutableSortedDictionary.CreateBuilder<string, {name}>(global::System.StringComparer.Ordinal)";
            return $"{pad}{{\n{pad}var c{depth} = ReadMapHeader(ref reader);\n"
                + $"{pad}if (c{depth} > 0 || {target} is not {{ IsEmpty: true }})\n{pad}{{\n"
                + $"{pad}    var b{depth} = {builder};\n{pad}    for (var i{depth} = 0; i{depth} < c{depth}; i{depth}++)\n{pad}    {{\n"
                + $"{pad}        var k{depth} = ReadString(ref reader)!;\n{pad}        {name} x{depth} = default!;\n"
                + $"{Of(entry).Read("x" + depth, depth + 2)}{pad}        b{depth}[k{depth}] = x{depth};\n{pad}    }}\n\n"
                + $"{pad}    {target} = b{depth}.ToImmutable();\n{pad}}}\n{pad}}}\n";
        }

        return _name switch
        {
            "global::System.DateTimeOffset" =>
                $"{pad}{target} = new global::System.DateTimeOffset(ReadInt64(ref reader), global::System.TimeSpan.Zero);\n",
            "global::System.TimeSpan" => $"{pad}{target} = new global::System.TimeSpan(ReadInt64(ref reader));\n",
            "byte[]" => $"{pad}{target} = ReadBytes(ref reader){fallback};\n",
            "string" => $"{pad}{target} = ReadString(ref reader){fallback};\n",
            _ when Primitive() is { } primitive => $"{pad}{target} = checked(({_name})Read{primitive}(ref reader));\n",
            _ when IsRecord() && type.IsValueType =>
                $"{pad}{target} = global::Swarm.Model.Codec.FormatterOf<{_name}>().Read(ref reader, depth + 1);\n",
            _ when IsRecord() =>
                $"{pad}{target} = global::Swarm.Model.Codec.FormatterOf<{_name}>().Read(ref reader, depth + 1){fallback};\n",
            _ => ReportUnsupported(),
        };
    }

    private static string Pad(int depth) => new(' ', depth * 4);

    private ValueCode Of(ITypeSymbol other) => new(other, problems, owner);

    private ITypeSymbol? Nullable() =>
        type is INamedTypeSymbol { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T } named ? named.TypeArguments[0] : null;

    private ITypeSymbol? Element(string collection) =>
        type is INamedTypeSymbol { IsGenericType: true } named
        && named.Name == collection
        && named.ContainingNamespace.ToDisplayString() == "System.Collections.Immutable"
            ? named.TypeArguments.Last()
            : null;

    private ITypeSymbol Underlying() => (type as INamedTypeSymbol)?.EnumUnderlyingType ?? type;

    private bool IsRecord() => type.GetAttributes().Any(a => a.AttributeClass?.Name == "MessagePackObjectAttribute");

    /// <summary>Returns the type as the methods of FieldCodec name it, if it is a number, an enum or a truth value.</summary>
    private string? Primitive() =>
        Underlying().SpecialType switch
        {
            SpecialType.System_Boolean => "Boolean",
            SpecialType.System_SByte or SpecialType.System_Int16 or SpecialType.System_Int32 or SpecialType.System_Int64 => "Int64",
            SpecialType.System_Byte or SpecialType.System_UInt16 or SpecialType.System_UInt32 or SpecialType.System_UInt64 => "UInt64",
            SpecialType.System_Single => "Single",
            SpecialType.System_Double => "Double",
            _ => null,
        };

    private string ReportUnsupported()
    {
        problems.AppendLine($"#error {owner}: stored records do not support the type {type.ToDisplayString()}");
        return "";
    }
}
