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

    private static SyntaxNode Parse(string text) => Parsed.GetOrAdd(text, static t => CSharpSyntaxTree.ParseText(t, Options).GetRoot());
}
