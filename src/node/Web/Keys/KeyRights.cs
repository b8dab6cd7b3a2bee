using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Web;

/// <summary>
/// What a user may see in the key browser: no more than the user's commands would return. Denials are not logged, since a search passes
/// many keys of others.
/// </summary>
internal sealed class KeyRights(NodeState node, Permissions permissions, SessionUser? user, int database)
{
    private readonly Dictionary<string, CommandRow> _rows = [];

    public bool MayList => MayRun("scan", "0"u8);

    public bool MayRead(ValuePreview preview, ReadOnlySpan<byte> key)
    {
        if (user is null || user.IsUnrestricted) return true;
        foreach (string command in preview.Commands)
        {
            if (!MayRun(command, key)) return false;
        }

        return true;
    }

    /// <summary>Whether the user may run a command, or a "container|subcommand", with this first argument.</summary>
    public bool MayRun(string command, ReadOnlySpan<byte> argument)
    {
        if (!_rows.TryGetValue(command, out CommandRow? row))
            _rows[command] = row = node.Commands.FindFull(Encoding.ASCII.GetBytes(command))!;
        // The row stands for the names of the command and its container.
        ReadOnlySpan<ArgumentRange> ranges = [new ArgumentRange(0, 0), new ArgumentRange(0, 0), new ArgumentRange(0, argument.Length)];
        var call = new Arguments(argument, command.Contains('|') ? ranges : ranges[1..]);
        return permissions.Check(user, row, call, database, out _) == Denial.None;
    }
}
