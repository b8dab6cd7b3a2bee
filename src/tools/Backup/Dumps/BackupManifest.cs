using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Backup;

/// <summary>Writes the text of nodes.json, which is that of redis-cli with the further fields of a <see cref="BackupDump"/>.</summary>
internal sealed class BackupManifest(BackupFolder backup)
{
    /// <summary>The number of errors that <c>check</c> has found before the backup.</summary>
    public int Errors { get; init; }

    /// <summary>Whether this is a <see cref="StampedSnapshot"/>.</summary>
    public bool IsStamped { get; init; }

    /// <summary>Whether the dumps of that snapshot were begun together.</summary>
    public bool IsCut { get; init; }

    /// <summary>The shared settings, which the first node's entry gets.</summary>
    public byte[]? Settings { get; init; }

    /// <summary>The manifest for nodes whose dumps have been written.</summary>
    public string TextOf(IEnumerable<ClusterNode> nodes) =>
        $"[\n{string.Join(",\n", nodes.Where(static node => !node.IsSpareOfSingleShard).Select(Description))}\n]";

    private string DumpFields(ClusterNode primary)
    {
        string file = backup.DraftOf(backup.DumpOf(primary)), text = $",\n    \"checksum\": \"{BackupFolder.ChecksumOf(file, out _)}\"";
        if (!IsStamped) return text;
        text += $",\n    \"bytes\": {Files.LengthOf(file)},\n    \"only_these_slots\": true";
        if (!IsCut) text += ",\n    \"needs_replay\": true";
        return ReplayOptions.Of(primary) is { } options ? $"{text},\n    \"options\": \"{options}\"" : text;
    }

    private string Description(ClusterNode node, int index)
    {
        NodeView view = node.View;
        IEnumerable<string> ranges = Layout.Ranges(view.Slots).Select(r => r.First == r.Last ? $"[{r.First}]" : $"[{r.First},{r.Last}]");
        string text =
            $"  {{\n    \"name\": \"{view.Id}\",\n    \"host\": \"{node.Endpoint.Host}\",\n    \"port\": {node.Endpoint.Port},\n"
            + $"    \"replicate\": {(view.MasterId is null ? "null" : $"\"{view.MasterId}\"")},\n    \"slots\": "
            + $"[{string.Join(',', ranges)}],\n"
            + $"    \"slots_count\": {view.Slots.Count},\n    \"flags\": \"{string.Join(',', view.Flags.Where(f => f != "myself"))}\",\n"
            + $"    \"current_epoch\": {view.Epoch}";
        if (!node.IsReplica && node.CountKeys() is >= 0 and var keys) text += $",\n    \"keys\": {keys}";
        if (!node.IsReplica) text += DumpFields(node);
        if (index == 0 && Settings is not null) text += $",\n    \"settings\": \"{Convert.ToBase64String(Settings)}\"";
        if (Errors > 0) text += $",\n    \"cluster_errors\": {Errors}";
        text += Open("migrating", view.Migrating) + Open("importing", view.Importing);
        return text + "\n  }";
    }

    private static string Open(string name, IReadOnlyList<(int Slot, string Id)> slots) =>
        slots.Count == 0 ? "" : $",\n    \"{name}\": {{{string.Join(',', slots.Select(s => $"\"{s.Slot}\": \"{s.Id}\""))}}}";
}
