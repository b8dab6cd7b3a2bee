// The files of an append-only file, and the manifest that names them.
//
//   a rewrite is done ─▶ manifest with the new files, and the old ones as history ─▶ old files deleted ─▶ manifest without history
//
// A change of the manifest replaces the whole file, after what it names is on disk. A file is deleted only when the manifest on disk calls
// it history. So a node that is killed at any moment finds a complete set of files, and deletes the rest after its next start.
//
// Old files that have writes which the new base lacks are not deleted. They are moved into a subdirectory that has a manifest for them,
// so they need no further disk space, and a server can load them from there.
//
// The increment of a first base is unlisted: the manifest names it only with that base. The next attempt deletes it and takes another
// number, since appends, syncs and readers of changes that are under way know a file only by its name.
//
// After a failed sync, the kernel may keep bytes in its memory that it will never write. A later process reads them and gets no error. So
// the host marks the increment with an empty file, which needs no sync: it has to last only as long as that memory.
using System;
using System.Linq;
using Hexad.Core;
using Hexad.Persistence.Aof;
using Hexad.Persistence.Checksums;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Storage;

/// <summary>The directory of an append-only file.</summary>
/// <param name="node">The node.</param>
/// <param name="whenChanged">Called when another manifest is on disk.</param>
/// <param name="whenFailed">Called when the manifest could not be written.</param>
public sealed class AofFiles(NodeState node, StorageModule storage, Action whenChanged, Action<FileWork> whenFailed)
{
    /// <summary>What the name of the mark of a failed sync adds to that of its increment.</summary>
    public const string UnsyncedSuffix = ".unsynced";

    private const int FirstReservedBytes = 64 << 10;
    private int _manifestsInProgress;
    private int _takesInProgress;
    private bool _hasFailed;
    private (AofFile File, string Folder)? _unlisted;
    private (AofManifest? Manifest, string Directory, string? Path) _last;

    /// <summary>The manifest, which may be on its way to the disk.</summary>
    public AofManifest Manifest { get; private set; } = AofManifest.Empty;

    /// <summary>Whether the manifest is on disk.</summary>
    public bool IsSaved => _manifestsInProgress == 0 && !_hasFailed;

    /// <summary>Whether old files are being removed, or the manifest without them is on its way to the disk.</summary>
    public bool IsRemovingHistory { get; private set; }

    /// <summary>After <see cref="Open"/>: whether a sync of a file that is loaded has failed in an earlier process.</summary>
    public bool HasUnsynced { get; private set; }

    /// <summary>After <see cref="Open"/>: whether the manifest should have a checksum, and has none that matches.</summary>
    public bool LacksSum { get; private set; }

    /// <summary>Whether the folder is this node's.</summary>
    public bool IsTaken { get; private set; }

    /// <summary>Whether the folder is this node's, or is being taken.</summary>
    public bool NeedsLock => IsTaken || _takesInProgress > 0;

    /// <summary>The directory.</summary>
    public string Folder => node.InFolder(node.Options.AppendDirName);

    /// <summary>The path of the manifest, whose lock the node holds while it uses the folder.</summary>
    public string ManifestPath => PathOf(node.Options.AppendFileName + ".manifest");

    /// <summary>The path of the last increment in the manifest, or null. A member of a durable shard asks in every iteration.</summary>
    public string? LastIncrementPath
    {
        get
        {
            if (!ReferenceEquals(_last.Manifest, Manifest) || _last.Directory != node.Options.Directory)
                _last = (Manifest, node.Options.Directory, Manifest.LastIncrement is { } last ? PathOf(last.Name) : null);
            return _last.Path;
        }
    }

    /// <summary>The next increment. The number of a file that may still have to be deleted is not used again.</summary>
    public AofFile NextIncrement
    {
        get
        {
            long last = Manifest.Files.Where(static file => file.Type != AofFileType.Base).Max(static file => (long?)file.Sequence) ?? 0;
            last = Math.Max(last, Unlisted?.Sequence ?? 0);
            return new AofFile($"{node.Options.AppendFileName}.{last + 1}.incr.aof", last + 1, AofFileType.Increment);
        }
    }

    // Another node may have used the directory meanwhile.
    private AofFile? Unlisted => _unlisted is var (file, folder) && folder == Folder && !IsListed(file) ? file : null;

    /// <summary>The next base.</summary>
    public AofFile NextBase(bool isRdb)
    {
        long sequence = (Manifest.Base?.Sequence ?? 0) + 1;
        return new AofFile($"{node.Options.AppendFileName}.{sequence}.base.{(isRdb ? "rdb" : "aof")}", sequence, AofFileType.Base);
    }

    /// <summary>The path of a file in the directory.</summary>
    public string PathOf(string name) => Folder + "/" + name;

    /// <summary>Another node may use the folder from now on, or this one uses another.</summary>
    public void Leave() => IsTaken = false;

    /// <summary>
    /// Takes the folder for a running node; reports why that is impossible, or null. Files of an earlier run are replaced by the next base.
    /// </summary>
    public void Take(Action<string?> then)
    {
        string folder = Folder;
        _takesInProgress++;
        Lock(fault =>
        {
            if (fault is null) ListAndReadManifest(Taken);
            else Report(fault);
        });

        void Report(string? fault)
        {
            _takesInProgress--;
            then(fault);
        }

        void Taken(string[] names, FileWork file)
        {
            if (folder != Folder) Take(Report);
            else if (file.Fault is not (FileFault.None or FileFault.NotFound)) Report($"Can't read {ManifestPath}: {file.Error}");
            else
            {
                // No node could start from a damaged manifest, and the next base replaces the files of a whole one, too.
                Manifest = AofManifest.Parse(TextFile.Read(file.Result), out _, out _) ?? AofManifest.Empty;
                DeleteUnlistedMarks(names);
                (_hasFailed, IsTaken) = (false, true);
                Report(null);
            }
        }
    }

    /// <summary>Takes the folder and reads the manifest, for a node that starts. The node ends if that is impossible.</summary>
    public void Open(Action then) => Lock(fault =>
    {
        if (fault is not null)
        {
            End(fault);
            return;
        }

        IsTaken = true;
        ListAndReadManifest((names, manifest) =>
        {
            if (manifest.Fault == FileFault.NotFound && HasHadManifest(names))
                RebuildOrRefuse($"The AOF manifest file {ManifestPath} is missing", names, Opened);
            else if (manifest.Fault == FileFault.NotFound) Upgrade(names, Opened);
            else if (manifest.Fault == FileFault.None) Parse(manifest.Result, names, Opened);
            else Refuse($"Fatal error: can't open the AOF manifest file {ManifestPath} for reading: {manifest.Error}");

            void Opened()
            {
                DeleteUnlistedMarks(names);
                then();
            }
        });
    });

    /// <summary>Creates an empty file, and the directory if somebody has removed it; reports why that failed, or null.</summary>
    public void Create(AofFile file, Action<string?> then)
    {
        node.Host.Submit(new FileWork { Worker = Worker.Log, Verb = FileVerb.MakeFolder, Path = Folder });
        node.Host.Submit(new FileWork
        {
            Worker = Worker.Log,
            Verb = FileVerb.Truncate,
            // Changes of a directory can reach the disk in any order, and a manifest that names a missing file stops the start.
            SyncsName = true,
            Path = PathOf(file.Name),
            WhenDone = work => then(((FileWork)work).Fault == FileFault.None ? null : $"{PathOf(file.Name)}: {((FileWork)work).Error}"),
        });
    }

    /// <summary>An increment comes into use before the manifest names it.</summary>
    public void UseUnlisted(AofFile file) => _unlisted = (file, Folder);

    /// <summary>Deletes that increment, if the manifest still does not name it. The writer has closed it.</summary>
    public void DeleteUnlisted()
    {
        if (Unlisted is not { } file) return;
        storage.ChangeMarks?.FileVanishes(file);
        Delete(Worker.Log, file.Name);
        Delete(Worker.Log, file.Name + UnsyncedSuffix);
    }

    /// <summary>Reserves disk space for the first appends to an empty file; reports that there is none, or null.</summary>
    public void Reserve(AofFile file, Action<string?> then) => node.Host.Submit(new FileWork
    {
        Worker = Worker.Log,
        Verb = FileVerb.Reserve,
        Path = PathOf(file.Name),
        MaxBytes = FirstReservedBytes,
        WhenDone = work => then(work is FileWork { Fault: FileFault.NoSpace } failed ? $"{failed.Path}: {failed.Error}" : null),
    });

    /// <summary>Puts an increment on disk, with the appends that are under way.</summary>
    public void Sync(string path, Action<FileWork> then) => node.Host.Submit(new FileWork
    {
        Worker = Worker.Log,
        Verb = FileVerb.Sync,
        Path = path,
        OtherPath = path + UnsyncedSuffix,
        WhenDone = work => then((FileWork)work),
    });

    /// <summary>
    /// Saves another manifest; reports whether that succeeded. The work of one worker is done in order: what is appended later goes to a
    /// file that the manifest names.
    /// </summary>
    public void Save(AofManifest next, Action<bool>? then = null)
    {
        Manifest = next;
        if (Unlisted is null) _unlisted = null;
        _manifestsInProgress++;
        byte[] text = LosslessUtf8.GetBytes(next.ToString());
        node.Host.Submit(new FileWork
        {
            Worker = Worker.Log,
            Verb = FileVerb.Replace,
            Path = ManifestPath,
            Bytes = storage.Damage.WantsSums ? TextSum.OfManifest.Seal(text) : text,
            WhenDone = work =>
            {
                _manifestsInProgress--;
                _hasFailed = ((FileWork)work).Fault != FileFault.None;
                if (_hasFailed) whenFailed((FileWork)work);
                then?.Invoke(!_hasFailed);
                if (_hasFailed) return;
                RemoveHistory();
                whenChanged();
            },
        });
    }

    /// <summary>
    /// Makes the subdirectory for the files that a new base replaces, with their manifest; reports why that has failed, or null.
    /// </summary>
    public void PrepareKeeping(string keptIn, AofFile fresh, AofFile? increment, Action<string?> then)
    {
        var kept = new AofManifest { Files = [.. Manifest.ToLoad.Except(Manifest.WithBase(fresh, increment).ToLoad)] };
        node.Host.Submit(new FileWork { Worker = Worker.Log, Verb = FileVerb.MakeFolder, Path = PathOf(keptIn) });
        node.Host.Submit(new FileWork
        {
            Worker = Worker.Log,
            Verb = FileVerb.Replace,
            Path = PathOf($"{keptIn}/{node.Options.AppendFileName}.manifest"),
            Bytes = LosslessUtf8.GetBytes(kept.ToString()),
            WhenDone = work => then(work is FileWork { Fault: not FileFault.None } failed ? $"{failed.Path}: {failed.Error}" : null),
        });
    }

    /// <summary>
    /// Moves the files that are kept, and deletes the others that are not needed any more, unless <c>aof-disable-auto-gc</c> is on.
    /// </summary>
    public void RemoveHistory()
    {
        if (IsRemovingHistory || !IsTaken || !IsSaved || storage.Damage.State == DamageState.Refused) return;
        bool Stays(AofFile file) => node.Options.AppendKeepHistory || storage.ChangeMarks?.Keeps(file) == true;
        AofFile[] old = [.. Manifest.History.Where(file => file.KeptIn is not null || !Stays(file))];
        if (old.Length == 0) return;
        IsRemovingHistory = true;
        string folder = Folder;
        // Deleting a large file can take long, and writes wait for the other worker.
        foreach (AofFile file in old)
        {
            Delete(Worker.Snapshot, file.Name + UnsyncedSuffix);
            node.Host.Submit(new FileWork
            {
                Worker = Worker.Snapshot,
                Verb = file.KeptIn is null ? FileVerb.Delete : FileVerb.Rename,
                Path = PathOf(file.Name),
                OtherPath = file.KeptIn is null ? "" : PathOf($"{file.KeptIn}/{file.Name}"),
                WhenDone = work =>
                {
                    WarnIfStays(work);
                    if (file == old[^1]) Removed(folder, old);
                },
            });
        }
    }

    // The next increment can get the name of one that an earlier process has left unlisted.
    private void DeleteUnlistedMarks(string[] names)
    {
        foreach (string name in names.Except(Manifest.Files.Select(static file => file.Name + UnsyncedSuffix)))
        {
            if (name.EndsWith(UnsyncedSuffix, StringComparison.Ordinal) && IsBaseOrIncrement(name[..^UnsyncedSuffix.Length]))
                Delete(Worker.Log, name);
        }
    }

    private void Delete(Worker worker, string name) =>
        node.Host.Submit(new FileWork { Worker = worker, Verb = FileVerb.Delete, Path = PathOf(name), WhenDone = WarnIfStays });

    // A file that is not found has been moved before a restart.
    private void WarnIfStays(Work work)
    {
        if (work is not FileWork { Fault: not (FileFault.None or FileFault.NotFound) } failed) return;
        string change = failed.Verb == FileVerb.Rename ? $"become {failed.OtherPath}" : "be deleted";
        node.Host.Log(LogLevel.Warning, $"{failed.Path} stays, since it cannot {change}: {failed.Error}");
    }

    private bool IsListed(AofFile file) => Manifest.Files.Any(listed => listed.Name == file.Name);

    private void Removed(string folder, AofFile[] old)
    {
        if (IsTaken && folder == Folder) Save(Manifest.Without(old), _ => IsRemovingHistory = false);
        else IsRemovingHistory = false;
    }

    private void Lock(Action<string?> then) => node.Host.Submit(new FileWork
    {
        Worker = Worker.Log,
        Verb = FileVerb.MakeFolder,
        Path = Folder,
        WhenDone = work =>
        {
            if (((FileWork)work).Fault != FileFault.None)
            {
                then($"Can't open or create the directory {Folder}: {((FileWork)work).Error}");
                return;
            }

            storage.Files.Take(ManifestPath, Worker.Log, (fault, holder) => then(fault != FileFault.Locked ? null : storage.Files.WhyTaken(
                ManifestPath, holder,
                $"{ManifestPath} belongs to another node: {holder}. Give each node a directory of its own with 'dir'.")));
        },
    });

    // A life is stored only when the first base is complete.
    private bool HasHadManifest(string[] names) => names.Any(IsBaseOrIncrement)
        && (storage.Damage.IsTolerant || (storage.Damage.IsSupervised && !storage.LifeFile.Life.LifeInFile.IsNone));

    // The result is saved only with the next base. Otherwise another start would take the data for complete.
    private void RebuildOrRefuse(string fault, string[] names, Action then)
    {
        string[] files = Array.FindAll(names, IsBaseOrIncrement);
        if (files.Length > 0 && storage.Damage.TryTolerate(fault)) new ManifestRebuild(node, Folder, Rebuilt).Begin(files);
        else Refuse(fault);

        void Rebuilt(AofManifest? manifest)
        {
            if (manifest is null)
            {
                Refuse($"{fault}, and the files do not show which belong together: write it as docs/by-hand/recovery.md says");
                return;
            }

            Manifest = manifest;
            SetAside([.. files.Except(manifest.Files.Select(static file => file.Name))], "it has no writes after the newest base", then);
        }
    }

    private void Parse(byte[] text, string[] names, Action then)
    {
        // One bit turns an increment into history, which would be deleted, and history into an increment.
        TextState state = TextSum.OfManifest.Check(text);
        LacksSum = storage.Damage.WantsSums && state != TextState.Intact;
        if (state == TextState.Flipped || (state == TextState.Changed && storage.Damage.IsSupervised))
        {
            string reason = $"The AOF manifest file {ManifestPath} has a wrong checksum. After an edit, remove its line with hexad-sum.";
            if (!storage.Damage.TryTolerate(reason))
            {
                Refuse(reason);
                return;
            }

            text = TextSum.OfManifest.Restore(text);
        }

        AofManifest? read = AofManifest.Parse(TextFile.Read(text), out string fault, out (int Number, string Text) line);
        if (read is null)
        {
            node.Host.Log(LogLevel.Warning, "*** FATAL AOF MANIFEST FILE ERROR ***");
            node.Host.Log(LogLevel.Warning, $"Reading the manifest file, at line {line.Number}: '{line.Text}'");
            if (TextFile.FaultOf(TextFile.Read(text)) is { } cause) node.Host.Log(LogLevel.Warning, $"The manifest file {cause}.");
            RebuildOrRefuse(fault, names, then);
            return;
        }

        Manifest = read;
        HasUnsynced = read.ToLoad.Any(file => names.Contains(file.Name + UnsyncedSuffix));
        if (read.Base?.Name == node.Options.AppendFileName) MoveOldFile(then);
        else SetUnlistedAside(read.LaterIncrements(node.Options.AppendFileName, names), then);
    }

    // The manifest was cut, or the node was killed before its first base was complete. The next increment would overwrite such a file.
    private void SetUnlistedAside(string[] names, Action then)
    {
        if (names is not [string name, .. string[] rest])
        {
            then();
            return;
        }

        Read(PathOf(name), 1, file =>
            SetAside(file.Result.Length > 0 ? [name] : [], "the manifest does not name it", () => SetUnlistedAside(rest, then)));
    }

    // Versions before 7.0 have one file, in the node's directory. The manifest comes first: a node that is killed between the two steps
    // finds the file where it was.
    private void Upgrade(string[] names, Action then) => Read(node.InFolder(node.Options.AppendFileName), 1, old =>
    {
        if (old.Fault != FileFault.None)
        {
            SetOrphansAside(names, then);
            return;
        }

        node.Host.Log(LogLevel.Notice, $"Moving {node.Options.AppendFileName} into {Folder}, where append-only files are now.");
        Save(new AofManifest { Files = [new AofFile(node.Options.AppendFileName, 1, AofFileType.Base)] }, isSaved =>
        {
            if (isSaved) MoveOldFile(then);
            else End("Can't write the AOF manifest file");
        });
    });

    // Files without a manifest: it was lost, or the node was killed before its first base was complete. New files would get their names.
    private void SetOrphansAside(string[] names, Action then) =>
        SetAside([.. names.Where(IsBaseOrIncrement)], "there is no manifest", then);

    private void ListAndReadManifest(Action<string[], FileWork> then)
    {
        var listing = new FileWork { Worker = Worker.Log, Verb = FileVerb.List, Path = Folder };
        node.Host.Submit(listing);
        Read(ManifestPath, int.MaxValue, manifest => then(listing.Names, manifest));
    }

    private bool IsBaseOrIncrement(string name) => name.StartsWith(node.Options.AppendFileName + ".", StringComparison.Ordinal)
        && Array.Exists([".base.rdb", ".base.aof", ".incr.aof"], end => name.EndsWith(end, StringComparison.Ordinal));

    private void SetAside(string[] names, string reason, Action then)
    {
        if (names is not [string name, .. string[] rest])
        {
            then();
            return;
        }

        string aside = $"{name}.orphan-{node.Now.Wall.Value}";
        node.Host.Log(LogLevel.Warning, $"{PathOf(name)} is NOT loaded, since {reason}. It is kept as {aside}.");
        node.Host.Submit(new FileWork
        {
            Worker = Worker.Log,
            Verb = FileVerb.Rename,
            Path = PathOf(name),
            OtherPath = PathOf(aside),
            WhenDone = work =>
            {
                if (((FileWork)work).Fault == FileFault.None) SetAside(rest, reason, then);
                else End($"Can't rename {PathOf(name)}: {((FileWork)work).Error}");
            },
        });
    }

    private void MoveOldFile(Action then) => Read(PathOf(node.Options.AppendFileName), 1, moved =>
    {
        if (moved.Fault != FileFault.NotFound)
        {
            then();
            return;
        }

        node.Host.Submit(new FileWork
        {
            Worker = Worker.Log,
            Verb = FileVerb.Rename,
            Path = node.InFolder(node.Options.AppendFileName),
            OtherPath = PathOf(node.Options.AppendFileName),
            WhenDone = _ => then(),
        });
    });

    private void Read(string path, int maxBytes, Action<FileWork> then) => node.Host.Submit(new FileWork
    {
        Worker = Worker.Log, Verb = FileVerb.Read, Path = path, MaxBytes = maxBytes, WhenDone = work => then((FileWork)work),
    });

    private void Refuse(string fault) => storage.Damage.Refuse(ManifestPath, fault);

    private void End(string fault)
    {
        node.Host.Log(LogLevel.Warning, fault);
        node.Host.Exit(1);
    }
}
