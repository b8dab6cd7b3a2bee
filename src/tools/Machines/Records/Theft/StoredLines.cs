using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Core;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary>A line of a node's node.conf.</summary>
internal sealed record StoredLine(string Node, string Text)
{
    public static StoredLine Parse(string text) => text.Split(' ', 2) is [var node, var line] ? new StoredLine(node, line)
        : throw new MachineException("Another release has made the list. Run the command without --confirm.");

    public string Encode() => $"{Node} {Text}";
}

/// <summary>
/// The options and users that CONFIG REWRITE can store in the files of a machine's nodes. They would return with each start, and nothing
/// tells them from the operator's own lines.
/// </summary>
internal sealed class StoredLines(MachineDirectory machine)
{
    private const int ShownDigestDigits = 12;

    private readonly NodeConfigs _configs = new(machine);

    /// <summary>One entry for each text, with all nodes that have it.</summary>
    public static IEnumerable<AccessEntry> EntriesOf(string region, IEnumerable<StoredLine> lines)
    {
        foreach (IGrouping<string, StoredLine> same in lines.GroupBy(static line => line.Text))
        {
            OptionRow? row = ConfigText.OptionOf(same.Key);
            string name = $"{row?.Name}/{AccessList.Digest(same.Key)[..ShownDigestDigits]}";
            string shown = row?.Is(OptionTraits.Sensitive) == false ? same.Key : "a secret";
            yield return new AccessEntry(region, AccessKind.Line, name, string.Join('\n', same.Select(static line => line.Encode())))
            {
                Description = $"{shown}, in node.conf of {string.Join(' ', same.Select(static line => line.Node))}",
            };
        }
    }

    public static IEnumerable<StoredLine> In(AccessList list) =>
        list.Of(AccessKind.Line).SelectMany(static entry => entry.Value.Split('\n')).Select(StoredLine.Parse);

    /// <summary>The lines of options. Users are listed as the nodes have them.</summary>
    public IEnumerable<StoredLine> List() =>
        machine.Nodes.SelectMany((node, index) => Read(index).Where(IsChangeable).Select(text => new StoredLine($"{node}", text)));

    /// <summary>Leaves just these options in the files, and makes each stored user the confirmed one. Returns the changed files.</summary>
    public List<string> Restore(IReadOnlyCollection<StoredLine> options, IReadOnlyCollection<string> userLines)
    {
        List<string> changed = [];
        for (int index = 0; index < machine.Nodes.Count; index++)
        {
            string node = $"{machine.Nodes[index]}", file = _configs.FileOf(index);
            string[] wanted = [.. options.Where(line => line.Node == node).Select(static line => line.Text).Where(IsChangeable)];
            string[] present = Read(index);
            IEnumerable<string> kept = present.Select(text => Confirmed(text, wanted, userLines)).OfType<string>();
            string[] restored = [.. kept, .. wanted.Except(present)];
            if (restored.SequenceEqual(present)) continue;
            PrivateFiles.Replace(file, LosslessUtf8.GetBytes(ConfigText.Join(restored)));
            changed.Add(file);
        }

        return changed;
    }

    // CONFIG SET reaches no other option.
    private static bool IsChangeable(string line) =>
        ConfigText.OptionOf(line) is { } row && row.Is(OptionTraits.Live) && !row.Is(OptionTraits.Protected);

    private static string? UserOf(string line) => ConfigText.Words(line) is ["user", var name, ..] ? name : null;

    private static string? Confirmed(string line, string[] options, IEnumerable<string> userLines)
    {
        if (UserOf(line) is { } user) return userLines.FirstOrDefault(confirmed => UserOf(confirmed) == user);
        return !IsChangeable(line) || options.Contains(line, StringComparer.Ordinal) ? line : null;
    }

    private string[] Read(int index) => ConfigText.Lines(ConfigText.Read(_configs.FileOf(index)) ?? "");
}
