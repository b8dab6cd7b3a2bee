using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>A restore that has succeeded. The record of its operation goes after some minutes, and its backup stays for days.</summary>
/// <param name="Order">Its backup, its data and its options.</param>
/// <param name="HadKeys">Whether the cluster had keys before it.</param>
internal sealed record PastRestore(RestoreOrder Order, bool HadKeys)
{
    private const string Entry = "operations-restored";

    private const int MaxCount = 32;

    /// <summary>The oldest first.</summary>
    public static List<PastRestore> AllOf(NodeSession node) => [.. LinesIn(node.Known(Entry)).Select(Parse)];

    public void AddTo(NodeSession node)
    {
        string line = Uri.EscapeDataString(EntryFields.Encode(
            [("had-keys", HadKeys), .. Order.Identity.Select(static argument => (argument.Name, (object?)argument.Value))]));
        node.Facts.Update(Entry, entry => string.Join('\n', LinesIn(entry).Except([line]).Append(line).TakeLast(MaxCount)));
    }

    private static string[] LinesIn(string? entry) => (entry ?? "").Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private static PastRestore Parse(string line)
    {
        var fields = new EntryFields(Uri.UnescapeDataString(line));
        return new(RestoreOrder.Read(name => fields[name]), fields.Has("had-keys"));
    }
}
