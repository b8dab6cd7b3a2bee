using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Hexad.Releases.Tests;

/// <summary>The public types and members of the NuGet packages, read from their sources, a line for each.</summary>
internal static class PublicApi
{
    public const string List = "api.txt";

    private static readonly SymbolDisplayFormat Signature = SymbolDisplayFormat.MinimallyQualifiedFormat
        .RemoveMemberOptions(SymbolDisplayMemberOptions.IncludeContainingType)
        .AddMemberOptions(SymbolDisplayMemberOptions.IncludeModifiers | SymbolDisplayMemberOptions.IncludeConstantValue)
        .AddParameterOptions(SymbolDisplayParameterOptions.IncludeExtensionThis);

    public static IEnumerable<string> Of(string sources) =>
        ((string[])["src/Embedded", "src/Aspire"]).Select(package => Path.Combine(sources, package)).Where(Directory.Exists)
            .SelectMany(static folder => Lines(Compile(folder).Assembly.GlobalNamespace)).Order(StringComparer.Ordinal);

    // Types of other assemblies stay unresolved, and appear as the source writes them.
    private static CSharpCompilation Compile(string folder) => CSharpCompilation.Create("package",
        Directory.EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories)
            .Select(static file => CSharpSyntaxTree.ParseText(File.ReadAllText(file))),
        [MetadataReference.CreateFromFile(typeof(object).Assembly.Location)],
        new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));

    private static IEnumerable<string> Lines(INamespaceOrTypeSymbol container)
    {
        foreach (ISymbol member in container.GetMembers())
        {
            if (member.DeclaredAccessibility is not (Accessibility.Public or Accessibility.Protected or Accessibility.ProtectedOrInternal))
                continue;
            if (member is INamedTypeSymbol type)
            {
                yield return $"{type} is {type.TypeKind}";
                foreach (INamedTypeSymbol parent in type.Interfaces.Append(type.BaseType).OfType<INamedTypeSymbol>())
                    yield return $"{type} is {parent.ToDisplayString(Signature)}";
            }

            if (member is INamespaceOrTypeSymbol inner)
            {
                foreach (string line in Lines(inner)) yield return line;
            }
            else if (member is IMethodSymbol { AssociatedSymbol: { } property } accessor)
            {
                // Each accessor has a line, so that one can be added.
                string kind = accessor.IsInitOnly ? "init" : accessor.Name.Split('_')[0];
                yield return $"{container}: {property.ToDisplayString(Signature)} {{ {kind}; }}";
            }
            else if (member is IMethodSymbol or IFieldSymbol)
            {
                yield return $"{container}: {member.ToDisplayString(Signature)}";
            }
        }
    }
}
