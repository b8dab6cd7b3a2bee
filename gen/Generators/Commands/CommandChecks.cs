using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Microsoft.CodeAnalysis;

namespace Hexad.Generators.Commands;

/// <summary>
/// Checks the declarations: names, duplicates, syntax against arity, key specifications. Then adds each subcommand to its container. Each
/// mistake is a build error.
/// </summary>
internal static class CommandChecks
{
    /// <returns>The top-level commands by name, with their subcommands.</returns>
    public static List<DeclaredCommand> Arrange(List<DeclaredCommand> found, bool orphansAreErrors, List<Diagnostic> complaints)
    {
        Dictionary<string, DeclaredCommand> byName = new Dictionary<string, DeclaredCommand>(StringComparer.OrdinalIgnoreCase);
        foreach (DeclaredCommand command in found.OrderBy(c => c.Name, StringComparer.Ordinal))
        {
            if (!CheckName(command, complaints)) continue;
            if (byName.TryGetValue(command.Name, out DeclaredCommand other))
            {
                complaints.Add(Diagnostic.Create(
                    DeclarationErrors.Duplicate, command.Location, command.Name, Where(other), Where(command)));
                continue;
            }

            byName.Add(command.Name, command);
            CheckSyntax(command, complaints);
            CheckKeys(command, complaints);
        }

        List<DeclaredCommand> top = new List<DeclaredCommand>();
        foreach (DeclaredCommand command in byName.Values.OrderBy(c => c.Name, StringComparer.Ordinal))
        {
            if (!command.IsSubcommand) top.Add(command);
            else if (byName.TryGetValue(command.Container, out DeclaredCommand container)) container.Subcommands.Add(command);
            else if (orphansAreErrors)
                complaints.Add(Diagnostic.Create(DeclarationErrors.Orphan, command.Location, command.Name, command.Container));
        }

        return top;
    }

    private static string Where(DeclaredCommand command) => command.Method.Length > 0 ? command.Method : "a class";

    private static bool CheckName(DeclaredCommand command, List<Diagnostic> complaints)
    {
        string? objection = null;
        string[] parts = command.Name.Split('|');
        if (parts.Length > 2) objection = "a subcommand cannot have subcommands";
        foreach (string part in parts)
        {
            if (part.Length is 0 or > PackedName.MaxBytes)
                objection = "each part must have 1 to " + PackedName.MaxBytes + " characters";
            foreach (char c in part)
            {
                if (!((c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c is '-' or '_' or '.'))
                    objection = "only capital letters, digits, '-', '_' and '.' are allowed";
            }
        }

        if (objection != null) complaints.Add(Diagnostic.Create(DeclarationErrors.Name, command.Location, command.Name, objection));
        return objection == null;
    }

    private static void CheckSyntax(DeclaredCommand command, List<Diagnostic> complaints)
    {
        if (!SyntaxParser.TryParse(command.Syntax, command.Keys.Count, out CommandArgument[] arguments, out string? error))
        {
            complaints.Add(Diagnostic.Create(DeclarationErrors.Syntax, command.Location, command.Name, error));
            return;
        }

        int least = command.IsSubcommand ? 2 : 1;
        bool isFixed = true;
        foreach (CommandArgument argument in arguments)
        {
            least += argument.MinArguments();
            isFixed &= argument.HasFixedLength();
        }

        string? objection = null;
        if (command.Arity == 0) objection = "the arity counts the name, so it cannot be 0";
        else if (command.Arity > 0 && command.Arity != least) objection = "it takes " + least + " arguments, including the name";
        else if (command.Arity > 0 && !isFixed) objection = "the number of arguments varies, so the arity must be negative";
        else if (-command.Arity > least && isFixed && command.Entry != EntryKind.None && command.Syntax.Length > 0)
            objection = "it always takes " + least + " arguments, including the name";
        if (objection != null)
            complaints.Add(Diagnostic.Create(DeclarationErrors.Arity, command.Location, command.Name, command.Arity, objection));
    }

    private static void CheckKeys(DeclaredCommand command, List<Diagnostic> complaints)
    {
        foreach (DeclaredKey key in command.Keys)
        {
            string? objection = null;
            if (key.Keyword == null && !key.Unknown && key.Index < 1)
                objection = "indexes start from 1, since argument 0 is the name of the command";
            else if (key.Step < 1) objection = "the step must be 1 or more";
            else if (key.Limit < 0) objection = "the limit cannot be negative";
            else if (key.KeyNum >= 0 && key.FirstKey <= key.KeyNum) objection = "the first key must come after the number of keys";
            else if (key.Keyword != null && key.StartFrom == 0) objection = "a keyword needs StartFrom";
            if (objection != null) complaints.Add(Diagnostic.Create(DeclarationErrors.Key, command.Location, command.Name, objection));
        }
    }
}
