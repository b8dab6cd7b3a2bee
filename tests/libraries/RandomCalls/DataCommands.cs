using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.Engine;

namespace Hexad.RandomCalls;

/// <summary>The commands that work on keys, taken from the command table, so that a new one is drawn without further ado.</summary>
public static class DataCommands
{
    // They need a second server, or take seconds.
    private static readonly string[] NotDrawn = ["migrate", "wait", "waitaof", "pfselftest"];

    // The command table has these in the group of server commands.
    private static readonly string[] OnDatabases = ["dbsize", "flushall", "flushdb", "swapdb", "restore-asking"];

    /// <summary>The groups of commands that have a type of value of their own.</summary>
    public static IReadOnlyList<Group> Families { get; } =
    [
        Group.String, Group.Bitmap, Group.HyperLogLog, Group.List, Group.Set, Group.SortedSet, Group.Hash, Group.Geo, Group.Stream,
        Group.Array,
    ];

    /// <summary>The commands of all <see cref="Families"/>, and those for keys of any type.</summary>
    public static IReadOnlyList<CommandRow> All { get; } = [.. CommandTable.AllRows().Where(IsDrawn)];

    /// <summary>The row of a command such as "get" or "xinfo|stream".</summary>
    public static CommandRow Named(string fullName) => All.Single(row => row.FullName == fullName);

    private static bool IsDrawn(CommandRow row) =>
        (Families.Contains(row.Group) || row.Group == Group.Generic || OnDatabases.Contains(row.FullName))
        && row.Subcommands is null && !NotDrawn.Contains(row.FullName) && !row.FullName.EndsWith("|help", StringComparison.Ordinal);
}
