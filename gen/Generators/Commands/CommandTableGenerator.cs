using System.Collections.Generic;
using System.Linq;
using System.Text;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Text;

namespace Hexad.Generators.Commands;

/// <summary>
/// Generates the table of commands for each class with the attribute [CommandTable], from the declarations of all commands.
/// <para>The table of the data layer has its own commands only, for tests. That of the engine, with IncludeReferenced, has all commands of
/// the server. Declarations come from referenced assemblies too, so the whole compilation is an input; a run takes a few
/// milliseconds.</para>
/// </summary>
[Generator]
public sealed class CommandTableGenerator : IIncrementalGenerator
{
    private const string TableAttribute = "Hexad.Commands.CommandTableAttribute";

    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        IncrementalValuesProvider<string> tables = context.SyntaxProvider.ForAttributeWithMetadataName(
            TableAttribute,
            static (node, _) => node is ClassDeclarationSyntax,
            static (found, _) => MetadataName((INamedTypeSymbol)found.TargetSymbol));
        context.RegisterSourceOutput(
            tables.Combine(context.CompilationProvider), static (output, pair) => Generate(output, pair.Left, pair.Right));
    }

    private static string MetadataName(INamedTypeSymbol type) =>
        type.ContainingNamespace.IsGlobalNamespace
            ? type.MetadataName
            : $"{type.ContainingNamespace.ToDisplayString()}.{type.MetadataName}";

    private static void Generate(SourceProductionContext output, string tableName, Compilation compilation)
    {
        INamedTypeSymbol? table = compilation.Assembly.GetTypeByMetadataName(tableName);
        if (table == null) return;
        List<Diagnostic> complaints = new List<Diagnostic>();
        bool includeReferenced = Argument(table, "IncludeReferenced") is true;
        DeclarationReader reader = new DeclarationReader(compilation.Assembly, complaints);
        reader.Read(compilation.Assembly.GlobalNamespace);
        if (includeReferenced)
        {
            foreach (IAssemblySymbol referenced in compilation.SourceModule.ReferencedAssemblySymbols.Where(Declares))
                reader.Read(referenced.GlobalNamespace);
        }

        if (!table.IsStatic || table.ContainingNamespace.IsGlobalNamespace || table.ContainingType != null)
        {
            const string Expected = "it must be a static partial class in a namespace, not within another class";
            complaints.Add(Diagnostic.Create(DeclarationErrors.Table, table.Locations.FirstOrDefault(), tableName, Expected));
        }

        List<DeclaredCommand> commands = CommandChecks.Arrange(reader.Found, includeReferenced, complaints);
        ITypeSymbol? session = reader.Found.FirstOrDefault(c => c.Entry == EntryKind.Engine)?.Needs[0];
        CommandTableWriter writer = new CommandTableWriter(session, Argument(table, "Modules") as ITypeSymbol, complaints);
        string text = writer.Write(table.ContainingNamespace.ToDisplayString(), table.Name, commands);
        foreach (Diagnostic complaint in complaints) output.ReportDiagnostic(complaint);
        output.AddSource(tableName + ".g.cs", SourceText.From(text, Encoding.UTF8));
    }

    private static object? Argument(INamedTypeSymbol table, string name)
    {
        AttributeData attribute = table.GetAttributes().First(a => a.AttributeClass?.ToDisplayString() == TableAttribute);
        return attribute.NamedArguments.Where(n => n.Key == name).Select(n => n.Value.Value).FirstOrDefault();
    }

    /// <summary>Whether an assembly can declare commands: it contains the attribute, or references the assembly that does.</summary>
    private static bool Declares(IAssemblySymbol assembly) =>
        assembly.GetTypeByMetadataName(DeclarationReader.CommandAttribute) != null
        || assembly.Modules.SelectMany(m => m.ReferencedAssemblySymbols)
            .Any(r => r.GetTypeByMetadataName(DeclarationReader.CommandAttribute) != null);
}
