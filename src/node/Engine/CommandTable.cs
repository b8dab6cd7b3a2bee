using System.Collections.Generic;
using System.Text;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.Engine;

/// <summary>Every command of the server; the generator writes the other half from the declarations.</summary>
[CommandTable(IncludeReferenced = true, Modules = typeof(Node))]
public static partial class CommandTable
{
    /// <summary>The table as the modules get it.</summary>
    public static CommandSet Set => Shared.Set;

    /// <summary>All rows, each container before its sub-commands.</summary>
    public static List<CommandRow> AllRows() => [.. Set.All];

    /// <summary>Whether the table has a command of this name.</summary>
    public static bool IsCommand(string name) => Find(Encoding.Latin1.GetBytes(name)) is not null;

    /// <summary>What is wrong with the arguments of a "user" line, or null.</summary>
    public static string? FaultOfUser(string[] line) => UserLine.FaultOf(line, Set);

    // The two halves of a class are initialized in no fixed order.
    private static class Shared
    {
        public static readonly CommandSet Set = new(Commands);
    }
}
