using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;

namespace Hexad.Bucket;

/// <summary>The first bytes of a file in the directory, which never change.</summary>
/// <param name="Name">Its path in the directory, with slashes.</param>
/// <param name="Length">The number of those bytes.</param>
/// <param name="Compression">None if they are compressed already.</param>
/// <param name="Grows">Whether more will be appended.</param>
public sealed record LocalFile(string Name, long Length, Compression Compression, bool Grows = false);

/// <summary>
/// Makes the copy of a directory. A round is <see cref="Prepare"/>, <see cref="Send"/> for each file, and <see cref="Publish"/>. After an
/// exception or a kill the bucket has a whole backup, and the next round continues.
/// </summary>
/// <param name="objects">The bucket.</param>
/// <param name="directory">The directory.</param>
/// <param name="record">Which copy is that of the directory.</param>
/// <param name="warn">Prints a sentence.</param>
public sealed class Upload(Envelope objects, string directory, UploadRecord record, Action<string> warn)
{
    /// <summary>This many small pieces are merged into one.</summary>
    public const int MergeCount = 256;

    private readonly Dictionary<string, List<Piece>> _pieces = [];
    private readonly GuardedWrites _writes = new(objects.Store);
    private readonly Pruning _pruning = new(objects, warn);
    private readonly HashSet<string> _damagedFiles = [];
    private BucketIndex? _index;
    private HashSet<string> _stored = [];
    private Knowledge _knowledge;
    private string? _version;
    private byte[] _buffer = [];

    private enum Knowledge
    {
        /// <summary>The bucket is yet to be read and listed.</summary>
        None,

        /// <summary>The pieces are known, but not whether the last index has arrived.</summary>
        Pieces,

        All,
    }

    /// <summary>That of its copy.</summary>
    public string Id => record.Id;

    /// <summary>The address that names this backup alone.</summary>
    public string Address => $"{objects.Store.Address}/{record.Id}";

    /// <summary>What the bucket can restore; null if that is nothing, or unknown.</summary>
    public BackupSummary? Published { get; private set; }

    /// <summary>Why old objects stay in the bucket; null if none do. Any thread may ask.</summary>
    public string? PruningFailure => _pruning.Failure;

    /// <summary>Says which files of the index could not be downloaded at the last listing; null if there are none.</summary>
    public string? Loss => _damagedFiles.Count == 0 ? null : LossOf(_damagedFiles);

    /// <summary>What the bucket's index says, also if pieces are missing; null if there is none, or it is yet to be read.</summary>
    public BackupSummary? Indexed => _index?.Summary;

    /// <summary>Whether the copy has any piece.</summary>
    public bool HasObjects => _stored.Count > 0;

    /// <summary>The files of which the bucket has the start, or all.</summary>
    public IEnumerable<string> SentFiles => _pieces.Keys;

    /// <summary>The length of that start; null if the bucket has nothing of the file. An empty file is only in the index.</summary>
    public long? SentBytesOf(string file) =>
        _pieces.GetValueOrDefault(file)?.LastOrDefault()?.End ?? (_index?.Files.GetValueOrDefault(file) is [] ? 0 : null);

    /// <summary>The lengths of the files that a restore can download.</summary>
    public Dictionary<string, long> IndexedLengths() => (_index?.Files ?? []).Where(file => !_damagedFiles.Contains(file.Key))
        .ToDictionary(static file => file.Key, static file => file.Value.LastOrDefault()?.End ?? 0);

    /// <summary>Leaves the copy as it is, and goes on with a new one, which is yet to be prepared.</summary>
    /// <param name="reason">Continues a sentence that begins with the address of the copy.</param>
    public void BeginNewCopy(string reason)
    {
        string left = Address;
        (_index, _knowledge, Published) = (null, Knowledge.None, null);
        _pruning.KeepAll();
        record.ChooseNewId();
        warn($"{left} {reason}. That backup stays, and this one goes to {Address}.");
    }

    /// <summary>Lets the next round list the bucket, and so replace pieces that somebody has deleted.</summary>
    public void ListAgain() => _knowledge = Knowledge.None;

    /// <summary>Learns what the bucket has. <paramref name="untilMs"/> is the latest time that the directory can restore.</summary>
    public void Prepare(long untilMs)
    {
        if (_knowledge == Knowledge.All) return;
        (BucketIndex Index, string Version)? found = BucketIndex.Read(objects, record.Id);
        if (found?.Index is { } index && !(record.TryConfirm(index.Token) && index.Summary.UntilMs <= untilMs))
        {
            found = null;
            BeginNewCopy($"is ahead of {directory}, or is written from a copy of it");
        }

        (_index, _version) = (found?.Index, found?.Version);
        if (_knowledge == Knowledge.None || found is null) Adopt(found?.Index);
        _knowledge = Knowledge.All;
    }

    /// <summary>Uploads what the bucket lacks of a file. Returns false if <paramref name="mayGoOn"/> has stopped that.</summary>
    public bool Send(LocalFile file, Func<bool>? mayGoOn = null)
    {
        RequirePrepared();
        if (!_pieces.TryGetValue(file.Name, out List<Piece>? pieces)) _pieces[file.Name] = pieces = [];
        while (NextRange(file, pieces) is var (offset, end))
        {
            if (mayGoOn?.Invoke() == false) return false;
            Span<byte> bytes = ReadRange(file.Name, offset, (int)(end - offset));
            foreach (Piece merged in pieces.Where(it => it.Offset >= offset))
                Repair(file.Name, merged, bytes.Slice((int)(merged.Offset - offset), merged.Length));
            var piece = new Piece(offset, bytes.Length, objects.Keys.FirstId, objects.Keys.HashOf(objects.Keys.FirstId, bytes));
            string name = piece.NameIn(record.Id, file.Name);
            _pruning.Keep(name);
            if (!_stored.Contains(name)) objects.Write(name, bytes, file.Compression);
            _stored.Add(name);
            pieces.RemoveAll(merged => merged.Offset >= offset);
            pieces.Add(piece);
        }

        return true;
    }

    /// <summary>Writes an index of files that have been sent, and deletes all other pieces but those of unfinished files.</summary>
    public void Publish(BackupSummary summary, IEnumerable<LocalFile> files, IEnumerable<LocalFile> unfinished)
    {
        RequirePrepared();
        var index = new BucketIndex(record.ReserveToken(), summary, files.ToDictionary(static file => file.Name, file =>
            NextRange(file, _pieces[file.Name]) is null ? _pieces[file.Name].ToArray()
                : throw new InvalidOperationException($"{file.Name} has not been sent")));
        _knowledge = Knowledge.Pieces;
        _version = _writes.Replace(BucketIndex.NameIn(record.Id), _version, ifMatch => index.Write(objects, record.Id, ifMatch));
        (_index, Published) = (index, summary);
        _damagedFiles.RemoveWhere(file => index.Files.GetValueOrDefault(file, []).All(piece => IsReadable(file, piece)));
        record.TryConfirm(index.Token);
        _knowledge = Knowledge.All;

        HashSet<string> pending = [.. unfinished.Select(static file => file.Name)];
        foreach (string file in _pieces.Keys.Except(index.Files.Keys).Except(pending).ToArray()) _pieces.Remove(file);
        string[] unused = [.. _stored.Except(_pieces.SelectMany(file => file.Value.Select(piece => piece.NameIn(record.Id, file.Key))))
            .Where(name => !pending.Any(file => name.StartsWith($"{record.Id}/{file}/", StringComparison.Ordinal)))];
        foreach (string name in unused)
            if (_pruning.TryRelease(name, index)) _stored.Remove(name);
        _pruning.DeleteReleased(_writes.AreAtomic);
    }

    /// <summary>
    /// Deletes the other backups below the prefix that have ended more than an age before this one. The last backup of each cluster stays,
    /// since this one may be of an empty cluster that has taken its place. The link of a chain deletes no backup outside it.
    /// </summary>
    /// <param name="ageMs">That age.</param>
    /// <param name="isVerified">Whether the backup with an id has been read back whole. Only such a one replaces another.</param>
    public void DeleteOthers(long ageMs, Func<string, bool> isVerified)
    {
        if (Published is { } own) _pruning.DeleteCopies(record.Id, own, Math.Min(Ambient.UnixMs, own.UntilMs) - ageMs, isVerified);
    }

    // New bytes become a piece of their own. The small pieces of a 16 MB range are merged when they are many, or the range is complete.
    private static (long Offset, long End)? NextRange(LocalFile file, List<Piece> pieces)
    {
        long sent = pieces is [.., var last] ? last.End : 0, start = sent - (sent % Piece.MaxBytes);
        long end = Math.Min(file.Length, start + Piece.MaxBytes);
        int count = pieces.Count - 1 - pieces.FindLastIndex(piece => piece.Offset < start);
        if (sent >= file.Length) return !file.Grows && count > 1 && end == sent ? (start, end) : null;
        return (count + 1 >= MergeCount || end - start == Piece.MaxBytes || !file.Grows ? start : sent, end);
    }

    // A piece that is gone, or whose key has left the key file, is sent again. If the directory no longer has it, the
    // index keeps all pieces of its file, since the object or the key may return.
    private void Adopt(BucketIndex? index)
    {
        _stored = [.. objects.Store.List(record.Id).Select(static it => it.Name).Where(name => name != BucketIndex.NameIn(record.Id))];
        _pieces.Clear();
        _damagedFiles.Clear();
        Published = index?.Summary;
        List<string> lost = [];
        foreach ((string file, Piece[] pieces) in index?.Files ?? [])
        {
            _pieces[file] = [.. pieces.TakeWhile(it => IsReadable(file, it))];
            if (_pieces[file].Count == pieces.Length) continue;
            _damagedFiles.Add(file);
            if (Files.StatusOf(Path.Combine(directory, file))?.Length >= pieces[^1].End) Published = null;
            else lost.Add(file);
        }

        if (index is not null && Published is null)
            warn($"Pieces of {Address} are missing, or their key is no longer in the key file. They are uploaded again.");
        foreach (string file in lost) _pieces[file] = [.. index!.Files[file]];
        if (lost.Count > 0) warn(LossOf(lost));
    }

    private string LossOf(IReadOnlyCollection<string> files) =>
        $"{files.Count} files of {Address}, such as {files.First()}, lack pieces or need a key that is not in the key file. "
        + "The times that need them cannot be restored.";

    private bool IsReadable(string file, Piece piece) => objects.Keys.Has(piece.KeyId) && _stored.Contains(piece.NameIn(record.Id, file));

    // A merge deletes the small pieces, which may be the only good copy of their bytes.
    private void Repair(string file, Piece sent, Span<byte> bytes)
    {
        if (objects.Keys.HashOf(sent.KeyId, bytes) == sent.Hash) return;
        warn($"{Path.Combine(directory, file)} has changed between bytes {sent.Offset} and {sent.End} since they were uploaded.");
        objects.Read(sent.NameIn(record.Id, file))?.Bytes.CopyTo(bytes);
    }

    private Span<byte> ReadRange(string name, long offset, int length)
    {
        string path = Path.Combine(directory, name);
        if (_buffer.Length < length) _buffer = new byte[length];
        using Stream file = Files.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        file.Position = offset;
        return file.ReadAtLeast(_buffer.AsSpan(0, length), length, throwOnEndOfStream: false) == length ? _buffer.AsSpan(0, length)
            : throw new InvalidDataException($"{path} ends early.");
    }

    private void RequirePrepared()
    {
        if (_knowledge != Knowledge.All) throw new InvalidOperationException("The round has not been prepared");
    }
}
