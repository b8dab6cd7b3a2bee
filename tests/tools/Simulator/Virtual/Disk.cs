using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Simulator.Virtual;

/// <summary>
/// A machine's disk as a file system shows it after a power failure: what was synced is there, what was only written may
/// be there in part.
///
/// <code>
///   file   content ─ what a reader sees now        durable image ─ what is surely on the platter
///   folder names   ─ what a reader sees now        journal ─ renames, links and removals not yet synced, in order
/// </code>
///
/// At a power failure a file keeps its durable image and, of bytes appended since, any number, perhaps with zeros at
/// the end; of the journal any prefix is kept, as ext4 does it. A disk that <see cref="Reorders"/> keeps no more than POSIX promises.
/// Of appends that overwrite zeros, every disk keeps any sectors.
/// </summary>
public sealed class Disk
{
    private const long SlowestUs = 5_000_000;
    private const int BlockBytes = 4096;
    private readonly World _world;
    private readonly Machine _machine;
    private readonly DiskNames _names = new();
    private readonly Dictionary<string, Process> _locks = [];
    private readonly Dictionary<string, (byte[] Bytes, long Number)> _kept = [];
    private long _filesMade;
    private string? _lastReplaced;
    private (string Path, byte[] Content)? _torn;

    internal Disk(World world, Machine machine) => (_world, _machine) = (world, machine);

    /// <summary>How much fits, in bytes; a fault lowers it for a while.</summary>
    public long CapacityBytes { get; set; } = long.MaxValue;

    /// <summary>How many times slower than usual it is.</summary>
    public int Slowness { get; set; } = 1;

    /// <summary>How long each sync takes; null if that is random.</summary>
    public long? FixedSyncUs { get; set; }

    /// <summary>How often a file has been synced.</summary>
    public long SyncCount { get; private set; }

    /// <summary>How many of a thousand syncs fail.</summary>
    public int SyncErrorPermille { get; set; }

    /// <summary>
    /// Whether the drive lied about its last sync: then the next power failure tears the file that was replaced last, at any
    /// byte before its last word. What was there before is kept as an operator's copy.
    /// </summary>
    public bool LiesAboutSync { get; set; }

    /// <summary>
    /// Whether a power failure keeps any subset of the sectors and of the changes of names that were not synced. Only the sync of a folder
    /// makes its names durable then.
    /// </summary>
    public bool Reorders { get; set; }

    /// <summary>What is wrong with single directories, whose paths end with a slash.</summary>
    public SortedDictionary<string, Ailment> Ailments { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether no fault affects the files below a directory now.</summary>
    public bool IsWell(string folder) => Slowness == 1 && SyncErrorPermille == 0 && CapacityBytes == long.MaxValue
        && (Ailments.Count == 0 || !Ailments.Keys.Any(sick => sick.StartsWith(folder + "/", StringComparison.Ordinal)));

    /// <summary>Whether a file is in a directory with this ailment.</summary>
    public bool Has(Ailment ailment, string path) =>
        Ailments.Count > 0 && Ailments.Any(sick => sick.Value == ailment && path.StartsWith(sick.Key, StringComparison.Ordinal));

    /// <summary>How many bytes of a file survive a power failure.</summary>
    public int SyncedLength(string path) => Find(path)?.SyncedLength ?? 0;

    /// <summary>All bytes in files.</summary>
    public long UsedBytes { get; private set; }

    /// <summary>What a reader sees of a file now, or null.</summary>
    public byte[]? Peek(string path) => Find(path)?.Bytes.ToArray();

    /// <summary>Puts a file there, synced, from outside: for tests that start with one.</summary>
    public void Place(string path, ReadOnlySpan<byte> content)
    {
        Free(path);
        var file = new DiskFile { Number = 0, WrittenAtUs = _machine.Clock.WallUs };
        _names.Place(path, file);
        file.Append(content);
        UsedBytes += file.TakenBytes;
        file.Sync();
    }

    /// <summary>Creates a directory and its parents, synced.</summary>
    public void MakeFolder(string path) => _names.PlaceFolder(path);

    /// <summary>Creates a directory whose name is not synced yet.</summary>
    public void AddFolder(string path) => _names.AddFolder(path);

    public bool HasFolder(string path) => _names.HasFolder(path);

    /// <summary>The path that a link leads to; any other path itself.</summary>
    public string Resolve(string path) => _names.Files.GetValueOrDefault(path)?.LinkTarget is { } target ? Resolve(target) : path;

    /// <summary>Follows links.</summary>
    public DiskFile? Find(string path) =>
        _names.Files.TryGetValue(path, out DiskFile? file) && file.LinkTarget is { } target ? Find(target) : file;

    public DiskFile Make(string path)
    {
        Free(path);
        var file = new DiskFile { Number = ++_filesMade, WrittenAtUs = _machine.Clock.WallUs };
        _names.Add(path, file);
        return file;
    }

    /// <summary>Writes as much as fits, from an offset that is not beyond the end; false when not all did.</summary>
    public bool Write(string path, DiskFile file, int offset, ReadOnlySpan<byte> bytes)
    {
        file.ForgetPadding();
        int inPlace = Math.Min(bytes.Length, file.Length - offset);
        file.Overwrite(offset, bytes[..inPlace]);
        return Append(path, file, bytes[inPlace..]);
    }

    /// <summary>Appends as much as fits; false when not all did.</summary>
    internal bool Append(string path, DiskFile file, ReadOnlySpan<byte> bytes)
    {
        long taken = file.TakenBytes;
        int fits = (int)Math.Clamp(FreeBytes(path) + taken - file.End, 0, bytes.Length);
        file.WrittenAtUs = _machine.Clock.WallUs;
        file.Append(bytes[..fits]);
        UsedBytes += file.TakenBytes - taken;
        return fits == bytes.Length;
    }

    /// <summary>Adds zeros up to the next multiple of a length, as far as they fit.</summary>
    internal void Pad(string path, DiskFile file, int unitBytes)
    {
        long taken = file.TakenBytes;
        file.Pad((int)Math.Clamp(FreeBytes(path) + taken - file.Length, 0, unitBytes - file.Length % unitBytes));
        UsedBytes += file.TakenBytes - taken;
    }

    /// <summary>Reserves space after the end of a file, as much as there is; the length up to which it is reserved.</summary>
    internal long Reserve(string path, DiskFile file, int bytes)
    {
        long taken = file.TakenBytes;
        long free = Math.Max(0, FreeBytes(path));
        file.ReservedTo = (int)Math.Max(taken, Math.Min(file.End + (long)bytes, taken + free));
        UsedBytes += file.TakenBytes - taken;
        return file.ReservedTo;
    }

    /// <summary>
    /// Writes a file anew in place: the blocks that it has are there for it, however full the disk is. False when not all fits.
    /// </summary>
    internal bool Overwrite(string path, DiskFile file, ReadOnlySpan<byte> bytes)
    {
        long blocks = (file.Length + BlockBytes - 1) / BlockBytes * BlockBytes;
        int fits = (int)Math.Min(blocks + Math.Clamp(FreeBytes(path), 0, bytes.Length), bytes.Length);
        Cut(file, 0);
        file.Append(bytes[..fits]);
        UsedBytes += fits;
        return fits == bytes.Length;
    }

    private long FreeBytes(string path) => Has(Ailment.Full, path) ? 0 : CapacityBytes - UsedBytes;

    public void Cut(DiskFile file, int length)
    {
        long taken = file.TakenBytes;
        file.ReservedTo = 0;
        file.WrittenAtUs = _machine.Clock.WallUs;
        file.Cut(length);
        UsedBytes += Math.Min(0, file.TakenBytes - taken);
    }

    public void Rename(string path, string to)
    {
        if (path != to) Free(to);
        _locks.Remove(path);
        _names.Rename(path, to);
    }

    public void RenameFolder(string path, string to) => _names.RenameFolder(path, to);

    /// <summary>Two files exchange their names: both do, or none, if the power fails.</summary>
    internal void Exchange(string path, string other) => _names.Exchange(path, other);

    public void Delete(string path)
    {
        _locks.Remove(path);
        Free(path);
        if (!HasFolder(path)) _names.Remove(path);
    }

    /// <summary>Deletes a directory with all that is in it, one name after the other.</summary>
    public void DeleteFolder(string path)
    {
        foreach (string name in List(path)) Delete($"{path}/{name}");
        foreach (string name in ListFolders(path)) DeleteFolder($"{path}/{name}");
        _names.Remove(path);
    }

    // The file at a path is about to lose its name.
    private void Free(string path)
    {
        if (!_names.Files.TryGetValue(path, out DiskFile? file)) return;
        UsedBytes -= file.TakenBytes;
        file.IsDeleted = true;
    }

    /// <summary>Syncs the folder that contains a file.</summary>
    public void SyncFolder(string path)
    {
        if (Reorders) _names.Sync(DiskNames.FolderOf(path));
        else _names.SyncAll();
    }

    /// <summary>Whether a power failure could undo the creation of this file, and keep later changes of its directory.</summary>
    internal bool MayLoseName(string path) => Reorders && _names.IsUnsynced(path);

    /// <summary>A file has been synced. A file system with one journal commits all names with it.</summary>
    public void FileSynced()
    {
        SyncCount++;
        if (!Reorders) _names.SyncAll();
    }

    /// <summary>Draws whether a sync fails.</summary>
    public bool SyncFails(string path)
    {
        bool isUnlucky = SyncErrorPermille > 0 && _world.ChanceOfDisks.Below(1000) < SyncErrorPermille;
        if (!isUnlucky && !Has(Ailment.Failing, path)) return false;
        _world.Counters.Count(Counter.SyncErrors);
        return true;
    }

    /// <summary>The names of the files in a directory, in order.</summary>
    public string[] List(string folder) => NamesIn(folder, _names.Files.Keys);

    /// <summary>The names of the directories in a directory, in order.</summary>
    public string[] ListFolders(string folder) => NamesIn(folder, _names.Folders);

    private static string[] NamesIn(string folder, IEnumerable<string> paths)
    {
        var found = new List<string>();
        string prefix = folder.EndsWith('/') ? folder : folder + "/";
        foreach (string path in paths)
            if (path.StartsWith(prefix, StringComparison.Ordinal) && path.IndexOf('/', prefix.Length) < 0) found.Add(path[prefix.Length..]);
        found.Sort(StringComparer.Ordinal);
        return [.. found];
    }

    internal bool Lock(string path, Process process) => _locks.TryAdd(path, process) || _locks[path] == process;

    internal void Unlock(string path, Process process)
    {
        if (_locks.GetValueOrDefault(path) == process) _locks.Remove(path);
    }

    internal void Unlock(Process process)
    {
        var held = new List<string>();
        foreach ((string path, Process holder) in _locks)
            if (holder == process) held.Add(path);
        foreach (string path in held) _locks.Remove(path);
    }

    /// <summary>How long an operation takes, in microseconds.</summary>
    public long Duration(bool sync, long bytes)
    {
        SeededRandom dice = _world.ChanceOfDisks;
        long us = 15 + dice.Below(60) + bytes / 500;
        if (sync) us += FixedSyncUs ?? (dice.Below(32) == 0 ? dice.Below(150_000) : 300 + dice.Below(4_000));
        return Math.Min(us * Slowness, SlowestUs);
    }

    /// <summary>Whether files with data are read in small pieces, each of which takes milliseconds.</summary>
    public bool LoadsSlowly { get; set; }

    /// <summary>Puts the file that was torn back from the operator's copy; false when none was torn.</summary>
    public bool RestoreTorn()
    {
        if (_torn is not { } torn) return false;
        _torn = null;
        Place(torn.Path, torn.Content);
        return true;
    }

    /// <summary>The path of a file that a lying drive tore, not yet put back; null: none.</summary>
    public string? TornPath => _torn?.Path;

    // A member whose life file is torn starts with a new life. No promise covers that, or the note of its committed writes.
    internal void Replaced(string path) => _lastReplaced =
        path.EndsWith(".life", StringComparison.Ordinal) || path.EndsWith(".committed", StringComparison.Ordinal) ? _lastReplaced : path;

    /// <summary>What a file held when a process was last told that the file, under its name, is on the platter; null: never.</summary>
    public byte[]? LastKept(string path) => _kept.GetValueOrDefault(path).Bytes;

    /// <summary>
    /// Whether a file was made later than the one that a process was last told of: renamed over it, and of that one the
    /// process was told that the sync of its name had failed.
    /// </summary>
    public bool IsNewerThanKept(string path) =>
        _names.Files.TryGetValue(path, out DiskFile? file) && file.Number > _kept.GetValueOrDefault(path).Number;

    /// <summary>A process is told so now.</summary>
    internal void Kept(string path) => _kept[path] = (_names.Files[path].Bytes.ToArray(), _names.Files[path].Number);

    public void PowerFailure()
    {
        _locks.Clear();
        SeededRandom dice = _world.ChanceOfDisks;
        _names.PowerFailure(dice, Reorders, _world.Counters);
        UsedBytes = 0;
        foreach (DiskFile file in _names.Files.Values)
        {
            file.PowerFailure(dice, Reorders, _world.Counters);
            file.IsDeleted = false;
            UsedBytes += file.TakenBytes;
        }

        if (LiesAboutSync) Tear();
    }

    private void Tear()
    {
        LiesAboutSync = false;
        if (_lastReplaced is null || !_names.Files.TryGetValue(_lastReplaced, out DiskFile? file) || file.Length < 2) return;
        _torn = (_lastReplaced, file.Bytes.ToArray());
        Cut(file, 1 + _world.ChanceOfDisks.Below(Math.Max(1, file.Bytes.LastIndexOf((byte)' '))));
        file.Sync();
    }
}
