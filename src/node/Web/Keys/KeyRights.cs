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

    private bool MayRun(string command, ReadOnlySpan<byte> argument)
    {
        if (!_rows.TryGetValue(command, out CommandRow? row)) _rows[command] = row = node.Commands[Encoding.ASCII.GetBytes(command)];
        // The row stands for the name of the command.
        ReadOnlySpan<ArgumentRange> ranges = [new ArgumentRange(0, 0), new ArgumentRange(0, argument.Length)];
        return permissions.Check(user, row, new Arguments(argument, ranges), database, out _) == Denial.None;
    }
}
