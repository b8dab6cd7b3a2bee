// The rules of ACL SETUSER, of "user" lines in a configuration and of ACL files:
//
//   on off nopass resetpass >password <password #digest !digest sanitize-payload skip-sanitize-payload reset
//   (rule…) clearselectors          further selectors
//   +command -command +command|subcommand +command|argument +@category -@category allcommands nocommands
//   ~pattern %R~pattern %W~pattern %RW~pattern allkeys resetkeys
//   &pattern allchannels resetchannels
//   db=index[,index…] alldbs resetdbs            (as in Valkey)
//
// Texts are Latin-1, one character for each byte. As Redis: the texts of the errors.
using System;
using System.Buffers;
using System.Collections.Generic;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.Access;

/// <summary>Applies rules to the rights of a user.</summary>
internal static class UserRules
{
    /// <summary>The only error that a rule can have without being wrong: its command may exist on another server.</summary>
    public const string UnknownCommand = "Unknown command or category name in ACL";

    public const string Syntax = "Syntax error";
    private const string Beginnings = "; passwords begin with '>', key patterns with '~', channels with '&', commands with '+' or '-'";
    private const string AfterAllKeys = "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any "
        + "effect. Try 'resetkeys' to start with an empty list of patterns";
    private const string AfterAllChannels = "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not "
        + "have any effect. Try 'resetchannels' to start with an empty list of channels";
    private const string DatabaseOutOfRange = "The provided database ID is out of range";
    private const string NoSuchPassword = "The password you are trying to remove from the user does not exist";
    private const string NotADigest = "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters";
    private const string ArgumentOfSubcommand = "Allowing first-arg of a subcommand is not supported";

    private static readonly SearchValues<char> Spaces = SearchValues.Create(" \t\n\v\f\r\0");
    private static readonly SearchValues<char> HexDigits = SearchValues.Create("0123456789abcdef");

    /// <summary>
    /// Puts a selector whose rules are in several arguments together again. Null if a parenthesis is not closed: then
    /// <paramref name="unclosed"/> is the argument that opens it.
    /// </summary>
    public static List<string>? Join(IEnumerable<string> arguments, out string unclosed)
    {
        unclosed = "";
        var rules = new List<string>();
        StringBuilder? selector = null;
        foreach (string argument in arguments)
        {
            if (selector is null && !(argument.StartsWith('(') && !argument.EndsWith(')')))
            {
                rules.Add(argument);
                continue;
            }

            if (selector is null) (selector, unclosed) = (new StringBuilder(argument), argument);
            else selector.Append(' ').Append(argument);
            if (!argument.EndsWith(')')) continue;
            rules.Add(selector.ToString());
            selector = null;
        }

        return selector is null ? rules : null;
    }

    /// <summary>Applies one rule. Returns what is wrong with it, or null.</summary>
    public static string? Apply(UserRights rights, string rule)
    {
        if (rule.Length == 0) return null;
        switch (rule[0])
        {
            case '>':
                rights.AddPassword(DigestOf(rule));
                return null;
            case '<':
                return rights.RemovePassword(DigestOf(rule)) ? null : NoSuchPassword;
            case '#' or '!' when !IsDigest(rule.AsSpan(1)):
                return NotADigest;
            case '#':
                rights.AddPassword(Convert.FromHexString(rule.AsSpan(1)));
                return null;
            case '!':
                return rights.RemovePassword(Convert.FromHexString(rule.AsSpan(1))) ? null : NoSuchPassword;
            case '(' when rule.Length > 1 && rule.EndsWith(')'):
                return AddSelector(rights, rule[1..^1]);
        }

        switch (Lower(rule))
        {
            case "on": rights.IsOn = true; break;
            case "off": rights.IsOn = false; break;
            case "nopass": rights.ClearPasswords(hasNoPassword: true); break;
            case "resetpass": rights.ClearPasswords(hasNoPassword: false); break;
            case "sanitize-payload": rights.SkipsPayloadCheck = false; break;
            case "skip-sanitize-payload": rights.SkipsPayloadCheck = true; break;
            case "clearselectors": rights.ClearSelectors(); break;
            case "reset": rights.Reset(); break;
            default: return Apply(rights.Selectors[0], rule);
        }

        return null;
    }

    /// <summary>An error of <see cref="Apply(UserRights, string)"/> for people who have written a file, and do not see the rule.</summary>
    public static string Explained(string fault) => fault == Syntax ? Syntax + Beginnings : fault;

    /// <summary>Whether a text has a space or a zero byte, which names and patterns must not have.</summary>
    public static bool HasSpaces(ReadOnlySpan<char> text) => text.ContainsAny(Spaces);

    /// <summary>The text with the letters of ASCII in lower case. Others may be parts of UTF-8 characters.</summary>
    public static string Lower(string text) => string.Create(text.Length, text, static (to, from) =>
    {
        for (int i = 0; i < from.Length; i++) to[i] = char.IsAsciiLetterUpper(from[i]) ? (char)(from[i] | 0x20) : from[i];
    });

    private static string? AddSelector(UserRights rights, string rules)
    {
        Selector selector = rights.NewSelector();
        foreach (string rule in rules.Split((char[])[' ', '\t', '\n', '\v', '\f', '\r'], StringSplitOptions.RemoveEmptyEntries))
            if (Apply(selector, rule) is { } error) return error;
        rights.Add(selector);
        return null;
    }

    private static string? Apply(Selector selector, string rule)
    {
        switch (Lower(rule))
        {
            case "allkeys" or "~*": selector.SetAllKeys(true); return null;
            case "resetkeys": selector.SetAllKeys(false); return null;
            case "allchannels" or "&*": selector.SetAllChannels(true); return null;
            case "resetchannels": selector.SetAllChannels(false); return null;
            case "allcommands" or "+@all": selector.SetAllCommands(true); return null;
            case "nocommands" or "-@all": selector.SetAllCommands(false); return null;
            case "alldbs": selector.SetDatabases(null); return null;
            case "resetdbs": selector.SetDatabases([]); return null;
        }

        if (rule.StartsWith("db=", StringComparison.OrdinalIgnoreCase)) return SetDatabases(selector, rule[3..]);

        return rule[0] switch
        {
            '~' => AllowKeys(selector, rule[1..], KeyAccess.Both),
            '%' => AllowKeys(selector, rule),
            '&' => AllowChannels(selector, rule[1..]),
            '+' or '-' when rule.Length > 1 && rule[1] == '@' => SetCategory(selector, rule[2..], rule[0] == '+'),
            '+' => AllowCommand(selector, rule[1..]),
            '-' => DenyCommand(selector, rule[1..]),
            _ => Syntax,
        };
    }

    // %R~pattern, %W~pattern, %RW~pattern: each letter once. Without a letter or "~" the rule would allow something that it does not say.
    private static string? AllowKeys(Selector selector, string rule)
    {
        if (selector.AllowsAllKeys) return AfterAllKeys;
        KeyAccess access = KeyAccess.None;
        int at = 1;
        for (; at < rule.Length && rule[at] != '~'; at++)
        {
            KeyAccess more = rule[at] switch { 'R' or 'r' => KeyAccess.Read, 'W' or 'w' => KeyAccess.Write, _ => KeyAccess.None };
            if (more == KeyAccess.None || (access & more) != 0) return Syntax;
            access |= more;
        }

        return access == KeyAccess.None || at == rule.Length ? Syntax : AllowKeys(selector, rule[(at + 1)..], access);
    }

    private static string? AllowKeys(Selector selector, string pattern, KeyAccess access)
    {
        if (selector.AllowsAllKeys) return AfterAllKeys;
        if (HasSpaces(pattern)) return Syntax;
        selector.AllowKeys(Encoding.Latin1.GetBytes(pattern), access);
        return null;
    }

    private static string? SetDatabases(Selector selector, string list)
    {
        var indexes = new SortedSet<int>();
        foreach (string text in list.Split(','))
        {
            if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long index)) return Syntax;
            if (index is < 0 or >= int.MaxValue) return DatabaseOutOfRange;
            indexes.Add((int)index);
        }

        selector.SetDatabases([.. indexes]);
        return null;
    }

    private static string? AllowChannels(Selector selector, string pattern)
    {
        if (selector.AllowsAllChannels) return AfterAllChannels;
        if (HasSpaces(pattern)) return Syntax;
        selector.AllowChannels(Encoding.Latin1.GetBytes(pattern));
        return null;
    }

    private static string? SetCategory(Selector selector, string name, bool allowed)
    {
        if (!CommandReplies.TryCategory(name, out Commands.Acl category)) return UnknownCommand;
        selector.SetCategory(category, name, allowed);
        return null;
    }

    private static string? AllowCommand(Selector selector, string name)
    {
        if (Find(selector, name) is { } row)
        {
            selector.SetCommand(row, allowed: true);
            return null;
        }

        if (IsForeign(name)) return Note(selector, name, allowed: true);
        int bar = name.LastIndexOf('|');
        if (bar < 0 || Find(selector, name[..bar]) is not { } command) return UnknownCommand;
        if (command.FullName.Contains('|', StringComparison.Ordinal)) return ArgumentOfSubcommand;
        if (bar == name.Length - 1 || HasSpaces(name)) return Syntax;
        if (command.Subcommands is not null) return UnknownCommand;
        selector.AllowFirstArgument(command, name[(bar + 1)..]);
        return null;
    }

    private static string? DenyCommand(Selector selector, string name)
    {
        if (Find(selector, name) is not { } row)
            return IsForeign(name) ? Note(selector, name, allowed: false) : UnknownCommand;
        selector.SetCommand(row, allowed: false);
        return null;
    }

    // With any subcommand or first argument.
    private static bool IsForeign(string name) => name.Split('|') is [var command, .. var rest] && rest is [] or [{ Length: > 0 }]
        && ForeignCommands.Has(command);

    // Users of Redis keep their rules, also those about commands that Hexad lacks.
    private static string? Note(Selector selector, string name, bool allowed)
    {
        if (HasSpaces(name)) return Syntax;
        selector.AddCommandRule(name, allowed);
        return null;
    }

    // By the original names of commands: rename-command changes no permissions.
    private static CommandRow? Find(Selector selector, string name) => selector.Known.FindFull(Encoding.Latin1.GetBytes(name));

    private static byte[] DigestOf(string rule) => SHA256.HashData(Encoding.Latin1.GetBytes(rule, 1, rule.Length - 1));

    private static bool IsDigest(ReadOnlySpan<char> text) =>
        text.Length == SHA256.HashSizeInBytes * 2 && !text.ContainsAnyExcept(HexDigits);
}
