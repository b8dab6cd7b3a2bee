using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;

using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Hexad.Architecture.Tests;

/// <summary>Analyzes source files with the parser of the compiler.</summary>
internal static class SourceText
{
    private static readonly ConcurrentDictionary<string, SyntaxNode> Parsed = [];
    private static readonly CSharpParseOptions Options = new(LanguageVersion.Preview, DocumentationMode.None);

    /// <summary>The code without comments and string contents.</summary>
    public static string Code(string text) =>
        string.Join(' ', Parse(text).DescendantTokens().Select(token => token.IsKind(SyntaxKind.StringLiteralToken) ? "\"\"" : token.Text))
            + " ";

    /// <summary>All methods, constructors, accessors and local functions, with their numbers of lines.</summary>
    public static IEnumerable<(string Name, int Lines)> Methods(string text)
    {
        foreach (SyntaxNode node in Parse(text).DescendantNodes())
        {
            string? name = node switch
            {
                MethodDeclarationSyntax method => method.Identifier.Text,
                ConstructorDeclarationSyntax constructor => constructor.Identifier.Text,
                LocalFunctionStatementSyntax local => local.Identifier.Text,
                OperatorDeclarationSyntax => "operator",
                AccessorDeclarationSyntax accessor => (accessor.Parent?.Parent as PropertyDeclarationSyntax)?.Identifier.Text ?? "this[]",
                _ => null,
            };
            if (name is null) continue;
            FileLinePositionSpan lines = node.GetLocation().GetLineSpan();
            yield return (name, lines.EndLinePosition.Line - lines.StartLinePosition.Line + 1);
        }
    }

    /// <summary>The types that a file declares, and whether they are partial.</summary>
    public static IEnumerable<(string Name, bool Partial)> Types(string text) =>
        Parse(text).DescendantNodes().OfType<TypeDeclarationSyntax>()
            .Select(type => (type.Identifier.Text, type.Modifiers.Any(SyntaxKind.PartialKeyword)));

    /// <summary>The types of a file that are not nested in others, with its enums and delegates.</summary>
    public static IEnumerable<string> OuterTypes(string text) =>
        Parse(text).DescendantNodes(static node => node is not BaseTypeDeclarationSyntax)
            .Select(static node => node switch
            {
                BaseTypeDeclarationSyntax type => type.Identifier.Text,
                DelegateDeclarationSyntax type => type.Identifier.Text,
                _ => null,
            }).OfType<string>();

    /// <summary>The names that a file uses where a type is possible. Before a dot, a property of the file hides a type.</summary>
    public static IEnumerable<string> PossibleTypeNames(string text)
    {
        SyntaxNode[] nodes = [.. Parse(text).DescendantNodes()];
        HashSet<string> properties =
        [
            .. nodes.OfType<PropertyDeclarationSyntax>().Select(static property => property.Identifier.Text),
            .. nodes.OfType<ParameterSyntax>().Select(static parameter => parameter.Identifier.Text),
        ];
        return nodes.OfType<SimpleNameSyntax>().Where(MayBeType).Select(static name => name.Identifier.Text).Distinct();

        bool MayBeType(SimpleNameSyntax name) => name.Parent is MemberAccessExpressionSyntax access
            ? access.Expression == name && !properties.Contains(name.Identifier.Text)
            : name.Parent is ConstantPatternSyntax || SyntaxFacts.IsInNamespaceOrTypeContext(name);
    }

    private static SyntaxNode Parse(string text) => Parsed.GetOrAdd(text, static t => CSharpSyntaxTree.ParseText(t, Options).GetRoot());
}
