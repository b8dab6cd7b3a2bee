using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Traffic.Comparing;

/// <summary>The commands that have other names on all servers.</summary>
public sealed class Renames(params string[] commands)
{
    private const string Prefix = "MY", Call = "call('";

    public static Renames None { get; } = new();

    public bool IsEmpty => commands.Length == 0;

    /// <summary>The arguments of each line of rename-command.</summary>
    public IEnumerable<(string Name, string NewName)> Lines => commands.Select(static name => (name, Prefix + name));

    /// <summary>Draws about half of some commands, which are separated by spaces.</summary>
    public static Renames Draw(SeededRandom random, string candidates) => new([.. candidates.Split(' ').Where(_ => random.Below(2) == 0)]);

    /// <summary>Replaces each name in upper case: in any argument, which a script may call, and in the text of a script.</summary>
    public string[] Apply(string[] request) => Array.ConvertAll(request, each =>
        commands.Contains(each) ? Prefix + each : each.Contains(Call, StringComparison.Ordinal) ? InScript(each) : each);

    public override string ToString() => string.Join(' ', commands);

    private string InScript(string source) => commands.Aggregate(source,
        static (text, name) => text.Replace($"{Call}{name}'", $"{Call}{Prefix}{name}'", StringComparison.Ordinal));
}
