// One set of permissions: commands, keys, channels and databases. Each user has a root selector and any number of others; a call is
// allowed if one of them allows all of it.
//
//   +@all -config|set +select|0      a bit for each row of the command table, and first arguments of commands whose bit is not set
//   ~cart:* %R~price:*               patterns of keys, for reading, writing or both
//   &orders:*                        patterns of channels
//   db=0,3                           databases; all unless a rule says so
//
// The rules about commands are also kept as text, without those that a later one has made redundant: a new command of a later version gets
// the permission that the user's author wanted, not the one that follows from a list of today's commands.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Access;

/// <summary>A set of permissions. Texts are Latin-1: one character for each byte.</summary>
public sealed class Selector
{
    private readonly ulong[] _commands;
    private readonly List<KeyRule> _keys = [];
    private readonly List<NamePattern> _channels = [];
    private readonly CommandRules _commandRules = new();
    private readonly Dictionary<int, Dictionary<string, byte[]>> _firstArguments = [];

    // Which patterns there are. Only a change needs that, so a copy begins without.
    private Dictionary<string, int>? _keyIndexes;
    private HashSet<string>? _channelTexts;
    private int[]? _databases;
    private bool _startsWithAll;

    /// <summary>A selector that allows nothing, except all channels if acl-pubsub-default says so.</summary>
    public Selector(CommandSet known, bool allChannels)
    {
        Known = known;
        _commands = new ulong[(known.Count + 63) / 64];
        AllowsAllChannels = allChannels;
    }

    /// <summary>A copy, which can be changed independently.</summary>
    public Selector(Selector other)
    {
        Known = other.Known;
        _commands = [.. other._commands];
        _keys.AddRange(other._keys);
        _channels.AddRange(other._channels);
        _commandRules = new CommandRules(other._commandRules);
        foreach ((int id, Dictionary<string, byte[]> arguments) in other._firstArguments) _firstArguments[id] = new(arguments);
        _startsWithAll = other._startsWithAll;
        _databases = other._databases;
        AllowsAllKeys = other.AllowsAllKeys;
        AllowsAllChannels = other.AllowsAllChannels;
    }

    /// <summary>The commands that exist.</summary>
    public CommandSet Known { get; }

    public bool AllowsAllKeys { get; private set; }

    public bool AllowsAllChannels { get; private set; }

    public bool AllowsAllDatabases => _databases is null;

    /// <summary>Whether it allows everything.</summary>
    public bool IsUnrestricted => AllowsAllKeys && AllowsAllChannels && AllowsAllDatabases && Known.All.All(HasCommand);

    /// <summary>The rules about commands: +@all or -@all, and what follows.</summary>
    public string CommandText => string.Join(' ', [_startsWithAll ? "+@all" : "-@all", .. _commandRules.InOrder()]);

    /// <summary>The rules about keys.</summary>
    public string KeyText => AllowsAllKeys ? "~*" : string.Join(' ', _keys.ConvertAll(static rule =>
        (rule.Access == KeyAccess.Both ? "~" : rule.Access == KeyAccess.Read ? "%R~" : "%W~") + Text(rule.Pattern)));

    /// <summary>The rules about channels.</summary>
    public string ChannelText => AllowsAllChannels ? "&*" : string.Join(' ', _channels.ConvertAll(static channel => "&" + Text(channel)));

    /// <summary>The rule about databases.</summary>
    public string DatabaseText =>
        _databases is null ? "alldbs" : _databases.Length == 0 ? "resetdbs" : "db=" + string.Join(',', _databases);

    /// <summary>
    /// All rules, as ACL SETUSER accepts them. Those about databases only if there are any: older servers do not know them.
    /// </summary>
    public override string ToString()
    {
        string databases = AllowsAllDatabases ? "" : DatabaseText;
        string[] parts = [KeyText, AllowsAllChannels ? "" : "resetchannels", ChannelText, databases, CommandText];
        return string.Join(' ', Array.FindAll(parts, static part => part.Length > 0));
    }

    /// <summary>Whether it allows a command, apart from its keys and channels.</summary>
    public bool Allows(CommandRow row, in Arguments call) =>
        HasCommand(row) || (row.Flags & Flags.NoAuth) != 0 || (_firstArguments.Count > 0 && AllowsFirstArgument(row, call));

    /// <summary>Whether it allows this access to a key.</summary>
    public bool AllowsKey(ReadOnlySpan<byte> key, KeyAccess needed)
    {
        if (AllowsAllKeys) return true;
        foreach (KeyRule rule in _keys)
            if (rule.Allows(key, needed)) return true;
        return false;
    }

    /// <summary>Whether it allows reading every key, also those whose names nobody knows before the command runs.</summary>
    public bool AllowsReadingAllKeys => AllowsAllKeys || _keys.Exists(static rule =>
        (rule.Access & KeyAccess.Read) != 0 && Core.Glob.IsAll(rule.Pattern.Text));

    /// <summary>Whether it allows a channel. A pattern of channels is allowed only if a rule names exactly this pattern.</summary>
    public bool AllowsChannel(ReadOnlySpan<byte> name, bool isPattern)
    {
        if (AllowsAllChannels) return true;
        foreach (NamePattern channel in _channels)
            if (isPattern ? name.SequenceEqual(channel.Text) : channel.Matches(name)) return true;
        return false;
    }

    /// <summary>Whether it allows a database.</summary>
    public bool AllowsDatabase(long index) => _databases is null || Array.Exists(_databases, allowed => allowed == index);

    /// <summary>Allows these databases only; all of them if it is null.</summary>
    public void SetDatabases(int[]? indexes) => _databases = indexes;

    /// <summary>Allows or denies all commands, also those of later versions.</summary>
    public void SetAllCommands(bool allowed)
    {
        Array.Fill(_commands, allowed ? ulong.MaxValue : 0);
        _startsWithAll = allowed;
        _commandRules.Clear();
        _firstArguments.Clear();
    }

    /// <summary>Allows or denies the commands of a category, whose name is kept as it was given.</summary>
    public void SetCategory(Commands.Acl category, string name, bool allowed)
    {
        foreach (CommandRow row in Known.All)
            if ((row.Categories & category) != 0) SetCommandBits(row, allowed);
        AddCommandRule("@" + name, allowed);
    }

    /// <summary>Allows or denies a command with its subcommands.</summary>
    public void SetCommand(CommandRow row, bool allowed)
    {
        SetCommandBits(row, allowed);
        AddCommandRule(row.FullName, allowed);
    }

    /// <summary>Allows a command if this is its first argument.</summary>
    public void AllowFirstArgument(CommandRow row, string argument)
    {
        if (!_firstArguments.TryGetValue(row.Id, out Dictionary<string, byte[]>? arguments)) _firstArguments[row.Id] = arguments = [];
        arguments.TryAdd(UserRules.Lower(argument), Encoding.Latin1.GetBytes(argument));
        AddCommandRule(row.FullName + "|" + argument, allowed: true);
    }

    /// <summary>
    /// Adds the text of a rule about a command or a category. The last one counts, and one about a command replaces those about its
    /// subcommands.
    /// </summary>
    public void AddCommandRule(string name, bool allowed) => _commandRules.Add(UserRules.Lower(name), allowed);

    /// <summary>Allows all keys or none.</summary>
    public void SetAllKeys(bool allowed)
    {
        AllowsAllKeys = allowed;
        _keys.Clear();
        _keyIndexes = null;
    }

    /// <summary>Allows more keys. A pattern that is known already gets more access.</summary>
    public void AllowKeys(byte[] pattern, KeyAccess access)
    {
        _keyIndexes ??= _keys.Index().ToDictionary(static rule => Text(rule.Item.Pattern), static rule => rule.Index);
        string text = Encoding.Latin1.GetString(pattern);
        int known = _keyIndexes.TryAdd(text, _keys.Count) ? -1 : _keyIndexes[text];
        if (known < 0) _keys.Add(new KeyRule(new NamePattern(pattern), access));
        else _keys[known] = _keys[known] with { Access = _keys[known].Access | access };
    }

    /// <summary>Allows all channels or none.</summary>
    public void SetAllChannels(bool allowed)
    {
        AllowsAllChannels = allowed;
        _channels.Clear();
        _channelTexts = null;
    }

    /// <summary>Allows more channels.</summary>
    public void AllowChannels(byte[] pattern)
    {
        _channelTexts ??= [.. _channels.Select(Text)];
        if (_channelTexts.Add(Encoding.Latin1.GetString(pattern))) _channels.Add(new NamePattern(pattern));
    }

    /// <summary>Whether its rules include a command.</summary>
    public bool HasCommand(CommandRow row) => (_commands[row.Id >> 6] >> row.Id & 1) != 0;

    private bool AllowsFirstArgument(CommandRow row, in Arguments call)
    {
        if (call.Count < 2 || !_firstArguments.TryGetValue(row.Id, out Dictionary<string, byte[]>? arguments)) return false;
        foreach (byte[] argument in arguments.Values)
            if (Ascii.EqualsIgnoreCase(argument, call[1])) return true;
        return false;
    }

    private void SetCommandBits(CommandRow row, bool allowed)
    {
        if (allowed) _commands[row.Id >> 6] |= 1UL << row.Id;
        else _commands[row.Id >> 6] &= ~(1UL << row.Id);
        _firstArguments.Remove(row.Id);
        if (row.Subcommands is null) return;
        foreach (CommandRow subcommand in row.Subcommands.Rows) SetCommandBits(subcommand, allowed);
    }

    private static string Text(NamePattern pattern) => Encoding.Latin1.GetString(pattern.Text);
}
