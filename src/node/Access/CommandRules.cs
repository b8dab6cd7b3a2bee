using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Access;

/// <summary>
/// The texts of a selector's rules about commands and categories. A rule replaces the earlier one with its name, and a rule about a command
/// also those about its subcommands and first arguments. Adding one takes constant time.
/// </summary>
internal sealed class CommandRules
{
    private readonly Dictionary<string, Dictionary<string, (long Order, bool IsAllowed)>> _byCommand = [];
    private long _added;

    public CommandRules()
    {
    }

    /// <summary>A copy, which can be changed independently.</summary>
    public CommandRules(CommandRules other)
    {
        foreach ((string command, Dictionary<string, (long, bool)> rules) in other._byCommand) _byCommand[command] = new(rules);
        _added = other._added;
    }

    /// <summary>Adds a rule; its name is in lower case.</summary>
    public void Add(string name, bool isAllowed)
    {
        int bar = name.IndexOf('|', StringComparison.Ordinal);
        string command = bar < 0 ? name : name[..bar];
        if (bar < 0 || !_byCommand.TryGetValue(command, out Dictionary<string, (long, bool)>? rules)) _byCommand[command] = rules = [];
        rules[name] = (_added++, isAllowed);
    }

    /// <summary>Removes all rules.</summary>
    public void Clear() => _byCommand.Clear();

    /// <summary>The rules as they were given, the oldest first.</summary>
    public IEnumerable<string> InOrder() => _byCommand.Values.SelectMany(static rules => rules)
        .OrderBy(static rule => rule.Value.Order)
        .Select(static rule => (rule.Value.IsAllowed ? "+" : "-") + rule.Key);
}
