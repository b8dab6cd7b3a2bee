using System.Collections.Generic;
using System.Linq;

using Hexad.Backup;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>
/// Says that a cluster has taken the protective options of <see cref="Preset"/>, so that their values are the operator's from now on. Each
/// line has an option that an upgrade has changed, with its new value. Lines of later releases are kept.
/// </summary>
internal sealed record TakenDefaults(string Text)
{
    public const string Entry = ClusterGoal.DefaultsEntry;

    private const string Done = "done";

    /// <summary>That of a cluster which has had them from its start.</summary>
    public static readonly TakenDefaults Unchanged = new(Done);

    /// <summary>False while the changes are only planned.</summary>
    public bool IsDone => Text.Split('\n').Contains(Done);

    public IEnumerable<(string Name, string Value)> Changes => Text.Split('\n').Select(static line => line.Split(' ', 2))
        .Where(static words => words.Length == 2).Select(static words => (words[0], words[1]));

    /// <summary>What the upgrade has made of <c>redelivery-lists</c>; null if it has left that alone.</summary>
    public string? Lists => Changes.FirstOrDefault(static change => change.Name == JobLists.Option).Value;

    public static TakenDefaults? Parse(string? text) => text is null ? null : new TakenDefaults(text);

    public static TakenDefaults Planning(IEnumerable<(string Name, string Value)> changes) =>
        new(string.Concat(changes.Select(static change => $"{change.Name} {change.Value}\n").Prepend("planned\n")));

    /// <summary>Marks a new cluster, unless it inherits these settings from one that had not taken the options yet.</summary>
    public static void Mark(ClusterFacts facts, byte[]? inherited = null)
    {
        if (inherited is not null && Parse(InheritedSettings.ToolEntryIn(inherited, Entry)) is not { IsDone: true }) return;
        facts.Update(Entry, static stored => stored ?? Unchanged.Text);
    }

    public TakenDefaults Finished() => new(Text + Done);
}
