using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.Json;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.ClusterTool;

/// <summary>The RDB file of a primary in a backup, with its number of keys and its slots.</summary>
internal sealed record BackupDump(string File, long Keys, SlotSet Slots);

/// <summary>
/// The files of a backup, which are those of redis-cli: an RDB file for each primary, and a manifest that lists the nodes. The manifest is
/// written last. Without it, the folder is no backup.
/// </summary>
internal sealed class BackupFolder(string folder)
{
    private const int PieceBytes = 1 << 20;
    private const int ShortestDumpBytes = 18;

    /// <summary>The path of the manifest.</summary>
    public string Manifest { get; } = Path.Combine(folder, "nodes.json");

    /// <summary>What follows the names of new files until all are whole. Empty if the folder has no earlier backup to spare.</summary>
    public string DraftSuffix { get; } = File.Exists(Path.Combine(folder, "nodes.json")) ? ".new" : "";

    /// <summary>Gives the drafts their names. Meanwhile there is no manifest, so that dumps of two times never pass as a backup.</summary>
    public void Publish(IEnumerable<string> dumps)
    {
        if (DraftSuffix.Length == 0) return;
        File.Delete(Manifest);
        foreach (string file in dumps.Append(Manifest)) File.Move(file + DraftSuffix, file, overwrite: true);
    }

    /// <summary>Deletes the drafts of a backup that has failed, unless the earlier one has given way to them.</summary>
    public void Discard(IEnumerable<string> dumps)
    {
        if (DraftSuffix.Length == 0 || !File.Exists(Manifest)) return;
        foreach (string file in dumps.Append(Manifest))
        {
            File.Delete(file + DraftSuffix);
            File.Delete(file + DraftSuffix + ".part");
        }
    }

    /// <summary>The path of the dump of a primary.</summary>
    public string DumpOf(string host, int port, string id) => Path.Combine(folder, $"redis-node-{host}-{port}-{id}.rdb");

    /// <summary>The dumps that the manifest names; null if it cannot be read, with the reason in <paramref name="fault"/>.</summary>
    public List<BackupDump>? Read(out string fault)
    {
        fault = "";
        try
        {
            using JsonDocument document = JsonDocument.Parse(File.ReadAllBytes(Manifest));
            return [.. document.RootElement.EnumerateArray()
                .Where(static node => node.GetProperty("replicate").ValueKind == JsonValueKind.Null)
                .Select(node => new BackupDump(
                    DumpOf(node.GetProperty("host").GetString()!, node.GetProperty("port").GetInt32(),
                        node.GetProperty("name").GetString()!),
                    node.TryGetProperty("keys", out JsonElement keys) ? keys.GetInt64() : 0, SlotsOf(node)))];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            fault = $"{folder} has no complete backup, because nodes.json cannot be read: {e.Message}";
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            fault = $"{Manifest} is damaged: {e.Message}";
        }

        return null;
    }

    /// <summary>Why a dump cannot be restored, as far as its checksum shows; null if it can.</summary>
    public static string? FaultOf(BackupDump dump)
    {
        if (!File.Exists(dump.File)) return $"{dump.File} is missing.";
        try
        {
            using FileStream file = File.OpenRead(dump.File);
            return IsIntact(file) ? null : $"{dump.File} is damaged: it does not end with its checksum.";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"{dump.File} cannot be read: {e.Message}";
        }
    }

    // "slots": [[0,5460],[7000]]
    private static SlotSet SlotsOf(JsonElement node) =>
        SlotSet.Parse(string.Join(',', node.GetProperty("slots").EnumerateArray()
            .Select(static range => string.Join('-', range.EnumerateArray().Select(static end => end.GetRawText())))), ',')
        ?? throw new FormatException("A node has a slot that does not exist.");

    /// <summary>An RDB file ends with the CRC-64 of the rest, or with 0 if <c>rdbchecksum</c> was off.</summary>
    private static bool IsIntact(FileStream file)
    {
        if (file.Length < ShortestDumpBytes) return false;
        byte[] piece = new byte[PieceBytes];
        ulong checksum = 0;
        for (long left = file.Length - sizeof(ulong); left > 0; left -= PieceBytes)
        {
            Span<byte> bytes = piece.AsSpan(0, (int)Math.Min(left, PieceBytes));
            file.ReadExactly(bytes);
            checksum = Crc64.Continue(checksum, bytes);
        }

        file.ReadExactly(piece, 0, sizeof(ulong));
        ulong stored = BinaryPrimitives.ReadUInt64LittleEndian(piece);
        return stored == checksum || stored == 0;
    }
}
