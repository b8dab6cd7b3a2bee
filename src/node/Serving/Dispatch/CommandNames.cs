// A command has an original name, which is that of the table, and a configured one, which rename-command may have changed or removed.
// Clients and scripts use configured names. Files, streams and transactions have original names, so every reader understands them.
//
// Redis and Hexad before 0.6.0 log the configured name, and need it as replicas. So a log can have both kinds, and a name is ambiguous
// there if it was given to another command. This node then writes the original name with only its first letter in lower case:
//
//   rename-command DEL ""          dEL k     is DEL
//   rename-command UNLINK DEL      DEL k     is UNLINK
//
// A reader without these renames ignores the case, and one that begins in the middle of a file needs no earlier note.
//
// Append-only files up to release 0.8.0 have configured names for commands that give or take an ambiguous name, an ambiguous one with only
// its last letter in lower case (DEl). The file notes what these names mean. A reader that lacks the note warns whenever the meaning of a
// name depends on whether the writer had the same renames.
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
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Finds commands by their names on this node.</summary>
public sealed class CommandNames
{
    private readonly CommandSet _commands;
    private readonly Dictionary<CommandRow, byte[]> _newNames = [];

    // For each command whose original name is ambiguous: how this node spells it in logs.
    private readonly Dictionary<CommandRow, byte[]> _markedNames = [];
    private readonly HashSet<CommandRow> _respelled = [], _warned = [];
    private readonly IHost _host;
    private Dictionary<string, CommandRow?>? _renamed;
    private char[] _nameChars = [];

    internal CommandNames(NodeOptions options, CommandSet commands, IHost host)
    {
        (_commands, _host) = (commands, host);
        foreach ((string name, string newName) in options.RenamedCommands)
        {
            byte[] bytes = LosslessUtf8.GetBytes(name);
            CommandRow? row = Top(bytes);
            Add(Encoding.Latin1.GetString(bytes), null);
            if (newName.Length > 0) Add(Encoding.Latin1.GetString(LosslessUtf8.GetBytes(newName)), row);
        }

        foreach ((string name, CommandRow? row) in _renamed ?? [])
        {
            byte[] bytes = Encoding.Latin1.GetBytes(name);
            CommandRow? original = commands.Find(bytes);
            if (row is null || row == original) continue;
            _newNames[row] = original is null ? bytes : original.OriginalName.ToArray();
            if (original is not null && !IsControl(original))
                _markedNames[original] = [(byte)original.Name[0], .. original.OriginalName[1..]];
        }

        if (!AnyRenamed) return;
        foreach (CommandRow row in commands.All)
            if (commands[row.OriginalName] is var top && (_newNames.ContainsKey(top) || _markedNames.ContainsKey(top))) _respelled.Add(row);
    }

    public bool AnyRenamed => _renamed is not null;

    /// <summary>While commands of a file are applied: the configured names that its writer has used, if known.</summary>
    public (CommandRow Row, byte[] Name)[]? Noted { get; set; }

    /// <summary>Gives a name to a command, or to none. Tests add commands that are not in the table.</summary>
    internal void Add(string name, CommandRow? row)
    {
        (_renamed ??= new Dictionary<string, CommandRow?>(StringComparer.OrdinalIgnoreCase))[name] = row;
        if (name.Length > _nameChars.Length) _nameChars = new char[name.Length];
    }

    /// <summary>The row of a client's call: the sub-command's where there is one; null when there is no such command.</summary>
    public CommandRow? Find(in Arguments call) => Within(Top(call[0]), call);

    /// <summary>The same for a command of a file or a replication stream, whichever server has written it.</summary>
    public CommandRow? FindLogged(in Arguments call) => Within(LoggedTop(call), call);

    /// <summary>The same for a request of any session. What a node sends on its own behalf cannot be disabled.</summary>
    internal CommandRow? Find(Session session, in Arguments call) =>
        !AnyRenamed && Noted is null ? _commands.Find(call)
        : (session.Flags & SessionFlags.Primary) != 0 ? FindLogged(call)
        : (session.Flags & SessionFlags.Internal) != 0 ? _commands.Find(call)
        : session is { IsForwarded: true, CallerId: null, User: null } ? Find(call) ?? _commands.Find(call)
        : Find(call);

    /// <summary>Whether all requests of a session have configured names.</summary>
    internal bool AreConfiguredFor(Session session) => !AnyRenamed || session is { IsClient: true, User: not null };

    /// <summary>Whether a command may be logged under another name than its client has used.</summary>
    internal bool IsRespelled(CommandRow row) => AnyRenamed && _respelled.Contains(row);

    /// <summary>The row of a call, given the command or container that its first argument names.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static CommandRow? Within(CommandRow? top, in Arguments call) =>
        top?.Subcommands is null || call.Count == 1 ? top : top.Subcommands.Find(call[1]);

    /// <summary>The row of a command or container, by its configured name.</summary>
    public CommandRow? Top(ReadOnlySpan<byte> name) => _renamed is null ? _commands.Find(name) : RenamedTop(name);

    /// <summary>The configured name for an original one. A disabled command keeps the original.</summary>
    public ReadOnlySpan<byte> Configured(ReadOnlySpan<byte> original) =>
        AnyRenamed && _commands.FindFull(original) is { } row && _newNames.TryGetValue(row, out byte[]? name) ? name : original;

    /// <summary>Whether a replica that knows only configured names would miss or mistake a command of the stream.</summary>
    public bool LacksConfiguredName(in Arguments logged) =>
        AnyRenamed && LoggedTop(logged) is { } row && !IsControl(row) && _newNames.ContainsKey(row) && Top(logged[0]) != row;

    /// <summary>An encoded command as this node logs it. If its name has to change, the result is appended to the empty buffer.</summary>
    public ReadOnlySpan<byte> WithLoggedName(ReadOnlySpan<byte> command, CommandRow row, CommandEncoder buffer)
    {
        if (!AnyRenamed) return command;
        ReadOnlySpan<byte> name = NameIn(command, out _);
        CommandRow top = _commands[row.OriginalName];
        return WithName(command, _markedNames.GetValueOrDefault(top) ?? (_commands.Find(name) == top ? name : top.OriginalName), buffer);
    }

    /// <summary>The same for a command that has its original name.</summary>
    internal ReadOnlySpan<byte> Respell(ReadOnlySpan<byte> command, CommandEncoder buffer) =>
        _markedNames.Count == 0 ? command : WithLoggedName(command, _commands.Find(NameIn(command, out _))!, buffer);

    /// <summary>A command that this node logs, for a replica that knows only configured names.</summary>
    public ReadOnlySpan<byte> WithConfiguredName(ReadOnlySpan<byte> command, CommandEncoder buffer)
    {
        ReadOnlySpan<byte> original = NameIn(command, out _), name = Configured(original);
        return IsControl(_commands.Find(original)) || IsControl(_commands.Find(name)) ? command : WithName(command, name, buffer);
    }

    private static bool IsControl(CommandRow? row) => row?.Has(Traits.ControlsLog) == true;

    // "*" count CRLF "$" length CRLF name CRLF
    private static ReadOnlySpan<byte> NameIn(ReadOnlySpan<byte> command, out int end)
    {
        int digits = command.IndexOf((byte)'$') + 1, start = digits + command[digits..].IndexOf((byte)'\n') + 1;
        int length = 0;
        foreach (byte digit in command[digits..(start - 2)]) length = char.IsAsciiDigit((char)digit) ? 10 * length + digit - '0' : length;
        end = start + length + 2;
        return command.Slice(start, length);
    }

    private static ReadOnlySpan<byte> WithName(ReadOnlySpan<byte> command, ReadOnlySpan<byte> name, CommandEncoder buffer)
    {
        if (NameIn(command, out int end).SequenceEqual(name)) return command;
        Invariant.That(buffer.Length == 0);
        buffer.AddEncoded(command[..command.IndexOf((byte)'$')]);
        buffer.Add(name);
        buffer.AddEncoded(command[end..]);
        return buffer.Bytes;
    }

    private CommandRow? RenamedTop(ReadOnlySpan<byte> name)
    {
        if (SearchAliases.Resolve(name) is { } command) name = command;
        return Encoding.Latin1.TryGetChars(name, _nameChars, out int length)
            && _renamed!.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(_nameChars.AsSpan(0, length), out CommandRow? row)
                ? row : _commands.Find(name);
    }

    // Other servers use original names for the writes that they derive, such as SET for SETEX. No read is in a log.
    private CommandRow? LoggedTop(in Arguments call)
    {
        CommandRow? original = _commands.Find(call[0]);
        if (Noted is not null) return NotedTop(call, original) ?? original ?? Top(call[0]);
        if (original is null) return Top(call[0]);
        if (!AnyRenamed || !_markedNames.TryGetValue(original, out byte[]? marked))
            return call[0] is [.., <= (byte)'Z', >= (byte)'a'] && call[0][..^1].SequenceEqual(original.OriginalName[..^1])
                ? Assume(original, original) : original;
        if (call[0].SequenceEqual(marked)) return original;
        return Fits(Top(call[0]), call) ? Assume(original, Top(call[0])!) : original;
    }

    private CommandRow? NotedTop(in Arguments call, CommandRow? original)
    {
        foreach ((CommandRow row, byte[] name) in Noted!)
        {
            if (!call[0].SequenceEqual(name) && !Ascii.EqualsIgnoreCase(call[0], name)) continue;
            if (original is null) return row;
            bool isMarked = call[0][0] == original.Name[0] && call[0][1..].SequenceEqual(original.OriginalName[1..]);
            return !isMarked && Fits(row, call) ? row : null;
        }

        return null;
    }

    private static bool Fits(CommandRow? top, in Arguments call) =>
        Within(top, call) is { } row && (row.MayWrite || (row.Flags & Flags.MayReplicate) != 0) && row.Accepts(call.Count);

    private CommandRow Assume(CommandRow named, CommandRow meant)
    {
        if (_warned.Add(named))
        {
            _host.Log(LogLevel.Warning, $"The name {named.Name.ToUpperInvariant()} in a file or replication stream is read as the command "
                + $"{meant.Name.ToUpperInvariant()}. If it was written with other lines of rename-command, the data is wrong: "
                + "start with those lines before clients write, and run BGREWRITEAOF before you change them.");
        }

        return meant;
    }
}
