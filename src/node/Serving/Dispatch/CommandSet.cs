using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>All commands of the server, by their original names. The table is generated where all modules are known.</summary>
public sealed class CommandSet
{
    private readonly NameTable _top;
    private readonly List<CommandRow> _all = [];

    /// <summary>The commands of a table, with their subcommands.</summary>
    public CommandSet(NameTable top)
    {
        _top = top;
        foreach (CommandRow row in top.Rows)
        {
            _all.Add(row);
            if (row.Subcommands is not null) _all.AddRange(row.Subcommands.Rows);
        }
    }

    /// <summary>All rows, each container before its subcommands.</summary>
    public IReadOnlyList<CommandRow> All => _all;

    /// <summary>The number of rows. The id of each is below it.</summary>
    public int Count => _all.Count;

    /// <summary>A command that is known to exist.</summary>
    public CommandRow this[ReadOnlySpan<byte> name] => _top.Find(name) ?? throw new ArgumentOutOfRangeException(nameof(name));

    /// <summary>A command or container, in upper or lower case; null if there is none.</summary>
    public CommandRow? Find(ReadOnlySpan<byte> name) => _top.Find(name) ?? FindAlias(name);

    /// <summary>The row of a call: that of its subcommand, if it has one.</summary>
    public CommandRow? Find(in Arguments call) => CommandNames.Within(Find(call[0]), call);

    /// <summary>A command by its name or as "container|subcommand"; null if there is none.</summary>
    public CommandRow? FindFull(ReadOnlySpan<byte> name)
    {
        int bar = name.IndexOf((byte)'|');
        return bar < 0 ? _top.Find(name) : _top.Find(name[..bar])?.Subcommands?.Find(name[(bar + 1)..]);
    }

    /// <summary>The row with an id; null for one that a test has added.</summary>
    public CommandRow? WithId(int id) => _all.Find(row => row.Id == id);

    private CommandRow? FindAlias(ReadOnlySpan<byte> name) => SearchAliases.Resolve(name) is { } command ? _top.Find(command) : null;
}
