// The names of commands on this node: those of the table, unless rename-command has changed them.
//
// Without renamed commands this costs one comparison. The lines of the configuration are applied in order: a name that has been removed is
// free for another command. Subcommands keep their names.
using System;
using System.Collections.Generic;
using System.Runtime.CompilerServices;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Finds commands by their names on this node.</summary>
public sealed class CommandNames
{
    private readonly CommandSet _commands;
    private Dictionary<string, CommandRow?>? _renamed;

    internal CommandNames(NodeOptions options, CommandSet commands)
    {
        _commands = commands;
        if (options.RenamedCommands.Count == 0) return;
        _renamed = new Dictionary<string, CommandRow?>(StringComparer.OrdinalIgnoreCase);
        foreach ((string name, string newName) in options.RenamedCommands)
        {
            byte[] bytes = LosslessUtf8.GetBytes(name);
            CommandRow? row = Top(bytes);
            _renamed[Encoding.Latin1.GetString(bytes)] = null;
            if (newName.Length > 0) _renamed[Encoding.Latin1.GetString(LosslessUtf8.GetBytes(newName))] = row;
        }
    }

    /// <summary>Adds a command that is not in the table (for tests).</summary>
    internal void Add(string name, CommandRow row) =>
        (_renamed ??= new Dictionary<string, CommandRow?>(StringComparer.OrdinalIgnoreCase))[name] = row;

    /// <summary>The row of a call: the sub-command's where there is one; null when there is no such command.</summary>
    public CommandRow? Find(in Arguments call) => Within(Top(call[0]), call);

    /// <summary>The row of a call, given the command or container that its first argument names.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static CommandRow? Within(CommandRow? top, in Arguments call) =>
        top?.Subcommands is null || call.Count == 1 ? top : top.Subcommands.Find(call[1]);

    /// <summary>The row of a command or container.</summary>
    public CommandRow? Top(ReadOnlySpan<byte> name)
    {
        if (_renamed is null) return _commands.Find(name);
        if (SearchAliases.Resolve(name) is { } command) name = command;
        return _renamed.TryGetValue(Encoding.Latin1.GetString(name), out CommandRow? row) ? row : _commands.Find(name);
    }
}
