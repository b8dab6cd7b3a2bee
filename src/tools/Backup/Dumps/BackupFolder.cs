// A backup replaces the one in its folder so that a crash at any time leaves one of them whole:
//
//   write *.rdb.new ─▶ write nodes.json.new ─▶ delete nodes.json ─▶ rename the dumps ─▶ rename nodes.json.new
//   the earlier backup counts                  the new one counts, with the names that it has
//
// Meanwhile a reader that knows only nodes.json finds no backup, and never one with dumps of two times. A lock keeps a second
// backup out of the folder during all of this.
using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.Json;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Backup;

/// <summary>The RDB file of a primary in a backup, with its number of keys and its slots.</summary>
internal sealed record BackupDump(string File, long Keys, SlotSet Slots)
{
    /// <summary>Its <see cref="BackupFolder.ChecksumOf(string, out bool)"/>; null if the manifest has none, as that of redis-cli.</summary>
    public string? Checksum { get; init; }

    /// <summary>Whether <c>check</c> has found errors in the cluster before the backup.</summary>
    public bool HadErrors { get; init; }

    /// <summary>Its length; 0 if the manifest has none.</summary>
    public long Bytes { get; init; }

    /// <summary>Whether slots may have been moving, so that its keys outside <see cref="Slots"/> do not count.</summary>
    public bool MayHaveOtherKeys { get; init; }

    /// <summary>Whether the dumps of its snapshot were begun at different times, so that only a replay has transactions whole.</summary>
    public bool NeedsReplay { get; init; }

    /// <summary>The <see cref="ReplayOptions"/> of its primary; null if they are not known.</summary>
    public string? Options { get; init; }

    /// <summary>The <see cref="SavedSettings"/> of its backup; null if that has none.</summary>
    public byte[]? Settings { get; init; }

    /// <summary>A file with the commands that bring it to a later time; null if it is restored as it is.</summary>
    public string? Changes { get; init; }

    /// <summary>Whether its indexes and functions count. In the log of changes, those are of slot 0.</summary>
    public bool HasDefinitions => Changes is null || Slots.Has(0);

    /// <summary>The temporary file that stands for it, if this is one of its <see cref="DumpParts"/>.</summary>
    public string? PartFile { get; init; }

    public BackupFiles Files { get; init; } = BackupFiles.OnDisk;

    /// <summary>A word that changes when another dump takes the place of its file.</summary>
    public string Version => Checksum ?? $"{Client.Files.WriteTimeOf(Client.Files.Resolve(Fetch())).Ticks}";

    /// <summary>The path at which it can be opened. After <see cref="BackupFolder.FaultOf"/>, this does not fail.</summary>
    public string Fetch() => PartFile ?? Files.Fetch(File);
}

/// <summary>The files of a backup, as those of redis-cli: an RDB file for each primary, and a manifest that lists the nodes.</summary>
internal sealed class BackupFolder(string folder, BackupFiles? files = null)
{
    private const int PieceBytes = 1 << 20;
    private const int ShortestDumpBytes = 18;
    private const string ManifestName = "nodes.json", Draft = ".new", LockName = "backup.lock";

    private static readonly Proof Replaced = new(Ownership.Command, DeletionReason.StoredElsewhere);

    private readonly BackupFiles _files = files ?? BackupFiles.OnDisk;
    private readonly bool _hasEarlier =
        Path.Combine(folder, ManifestName) is var path && (Files.Exists(path) || Files.Exists(path + Draft));

    /// <summary>The path of the manifest.</summary>
    public string Manifest { get; } = Path.Combine(folder, ManifestName);

    // The earlier backup has given way, and some files of its successor are still drafts.
    private bool IsHalfPublished => !Files.Exists(Manifest) && Files.Exists(Manifest + Draft);

    /// <summary>Creates and locks a folder, until the result is disposed or this process ends. Null if another has the lock.</summary>
    public static Stream? TryLock(string folder)
    {
        string path = Path.Combine(PrivateFiles.CreateFolder(folder), LockName);
        try
        {
            return Files.Open(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, 0, FileOptions.DeleteOnClose);
        }
        catch (IOException) when (Files.Exists(path))
        {
            return null;
        }
    }

    /// <summary>Where a new dump is written. It is a draft only if the folder has an earlier backup to spare.</summary>
    public string DraftOf(string dump) => _hasEarlier ? dump + Draft : dump;

    /// <summary>Before the first draft: finishes what an interrupted <see cref="Publish"/> has left.</summary>
    public void Prepare()
    {
        if (IsHalfPublished && Read(out _) is { } dumps) Rename(dumps.Select(static dump => dump.File));
        Deletion.DeleteFile(Proof.OwnDraft, Manifest + Draft);
    }

    /// <summary>Writes the manifest, and lets the drafts of these dumps replace the earlier backup.</summary>
    public void Publish(IEnumerable<string> dumps, string manifest)
    {
        using (var readers = new BackupHold())
        {
            if (!readers.TryExclude(folder)) throw new IOException("A restore or a check is reading the earlier backup.");
        }

        using (Stream file = PrivateFiles.Create(Manifest + Draft))
        {
            file.Write(Encoding.UTF8.GetBytes(manifest));
            Files.Sync(file);
        }

        Files.SyncFolder(folder);
        Deletion.DeleteFile(Replaced, Manifest);
        Files.SyncFolder(folder);
        Rename(dumps.Select(DraftOf));
    }

    /// <summary>Deletes the drafts of a backup that has failed, unless the earlier one has given way to them.</summary>
    public void Discard(IEnumerable<string> dumps)
    {
        if (!Files.Exists(Manifest)) return;
        foreach (string file in dumps.Prepend(Manifest))
        {
            Deletion.DeleteFile(Proof.OwnDraft, file + Draft);
            Deletion.DeleteFile(Proof.OwnDraft, file + Draft + ".part");
        }
    }

    /// <summary>The name that a dump has when its backup is published.</summary>
    public static string PublishedName(string dump) => dump.EndsWith(Draft, StringComparison.Ordinal) ? dump[..^Draft.Length] : dump;

    /// <summary>The path of the dump of a primary.</summary>
    public string DumpOf(string host, int port, string id) => Path.Combine(folder, $"redis-node-{host}-{port}-{id}.rdb");

    /// <summary>The same for a node.</summary>
    public string DumpOf(ClusterNode primary) => DumpOf(primary.Endpoint.Host, primary.Endpoint.Port, primary.Id);

    /// <summary>The dumps that the manifest names; null if it cannot be read, with the reason in <paramref name="fault"/>.</summary>
    public List<BackupDump>? Read(out string fault)
    {
        fault = "";
        bool readsDrafts = IsHalfPublished;
        string manifest = readsDrafts ? Manifest + Draft : Manifest;
        try
        {
            using JsonDocument document = JsonDocument.Parse(_files.ReadAllText(manifest));
            byte[]? settings = document.RootElement.EnumerateArray()
                .Select(static node => node.TryGetProperty("settings", out JsonElement text) ? text.GetBytesFromBase64() : null)
                .FirstOrDefault();
            return [.. document.RootElement.EnumerateArray()
                .Where(static node => node.GetProperty("replicate").ValueKind == JsonValueKind.Null)
                .Select(node => DumpOf(node, readsDrafts) with { Settings = settings, Files = _files })];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            fault = $"{folder} has no complete backup, because nodes.json cannot be read: {e.Message}";
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            fault = $"{manifest} is damaged: {e.Message}";
        }

        return null;
    }

    /// <summary>Why a dump cannot be restored, as far as its checksum shows; null if it can.</summary>
    public static string? FaultOf(BackupDump dump)
    {
        if (!dump.Files.Has(dump.File)) return $"{dump.File} is missing.";
        try
        {
            using Stream file = dump.Files.OpenRead(dump.File);
            string checksum = ChecksumOf(file, out bool isIntact);
            if (!isIntact) return $"{dump.File} is damaged: it does not end with its checksum.";
            return (dump.Checksum ?? checksum) == checksum ? null
                : $"{dump.File} is damaged, or belongs to another backup: its checksum is not the one in nodes.json.";
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            return $"{dump.File} cannot be read: {e.Message}";
        }
    }

    /// <summary>The CRC-64 of a dump without its last 8 bytes. In an intact one, those are this number, or 0 without rdbchecksum.</summary>
    public static string ChecksumOf(string dump, out bool isIntact)
    {
        using Stream file = Files.OpenRead(dump);
        return ChecksumOf(file, out isIntact);
    }

    private static string ChecksumOf(Stream file, out bool isIntact)
    {
        byte[] piece = new byte[PieceBytes];
        ulong checksum = 0;
        for (long left = file.Length - sizeof(ulong); left > 0; left -= PieceBytes)
        {
            Span<byte> bytes = piece.AsSpan(0, (int)Math.Min(left, PieceBytes));
            file.ReadExactly(bytes);
            checksum = Crc64.Continue(checksum, bytes);
        }

        isIntact = file.Length >= ShortestDumpBytes
            && file.ReadAtLeast(piece.AsSpan(0, sizeof(ulong)), sizeof(ulong), throwOnEndOfStream: false) == sizeof(ulong)
            && BinaryPrimitives.ReadUInt64LittleEndian(piece) is var stored && (stored == checksum || stored == 0);
        return $"{checksum:x16}";
    }

    // "slots": [[0,5460],[7000]]
    private static SlotSet SlotsOf(JsonElement node) =>
        SlotSet.Parse(string.Join(',', node.GetProperty("slots").EnumerateArray()
            .Select(static range => string.Join('-', range.EnumerateArray().Select(static end => end.GetRawText())))), ',')
        ?? throw new FormatException("A node has a slot that does not exist.");

    private BackupDump DumpOf(JsonElement node, bool readsDrafts)
    {
        string file = DumpOf(
            node.GetProperty("host").GetString()!, node.GetProperty("port").GetInt32(), node.GetProperty("name").GetString()!);
        return new BackupDump(readsDrafts && Files.Exists(file + Draft) ? file + Draft : file,
            node.TryGetProperty("keys", out JsonElement keys) ? keys.GetInt64() : 0, SlotsOf(node))
        {
            Checksum = node.TryGetProperty("checksum", out JsonElement checksum) ? checksum.GetString() : null,
            HadErrors = node.TryGetProperty("cluster_errors", out _),
            Bytes = node.TryGetProperty("bytes", out JsonElement bytes) ? bytes.GetInt64() : 0,
            MayHaveOtherKeys = node.TryGetProperty("only_these_slots", out _),
            NeedsReplay = node.TryGetProperty("needs_replay", out _),
            Options = node.TryGetProperty("options", out JsonElement options) ? options.GetString() : null,
        };
    }

    private void Rename(IEnumerable<string> dumps)
    {
        foreach (string file in dumps)
            if (file != PublishedName(file)) Deletion.Replace(Replaced, file, PublishedName(file));
        Files.SyncFolder(folder);
        Files.Move(Manifest + Draft, Manifest);
        Files.SyncFolder(folder);
    }
}
