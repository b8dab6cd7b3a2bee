// Loads the files of an append-only file, one after the other:
//
//   piece ─▶ an RDB file? ─▶ RdbLoad ─▶ databases ─▶ commands may follow in the same file
//         └▶ commands ─▶ StreamApplier ─▶ a session of the node's own ─▶ databases
//
// Transactions are applied when they are complete. What is incomplete at the end of the last file can be cut off. Zeros at the end are cut
// off as well: the power failed, and the length of the file had reached the disk before its last bytes. So is everything from
// a hole on, if that had not been synced (AofHole). A member of a durable shard also cuts off an append that lacks its end
// (WholeAppends), so that its data is exactly that of a term and an offset.
//
// Zeros behind a whole append are usual with aof-preallocate, so cutting them needs no warning and no permission. They still count as a
// torn end (TornEnd), since a disk that has lost the last append leaves the same bytes.
//
// Damage can look like any of these ends, so nothing is cut off before the checksums have been compared (SumCheck).
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Persistence.Aof;
using Hexad.Persistence.Checksums;
using Hexad.Replication;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Storage;

/// <summary>Loads an append-only file.</summary>
internal sealed class AofLoad : IStreamTarget
{
    private const int PieceBytes = CheckedFile.PieceBytes;
    private const string WaysOn =
        "If another node has the data, move the directory of the file aside and let this node copy from there as a replica. Otherwise " +
        "restore a backup, or start once with --damaged-files load, which may load wrong values.";

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly Functions _functions;
    private readonly StorageModule _storage;
    private readonly string _folder;
    private readonly Queue<AofFile> _files;
    private readonly Action<string?> _whenOver;
    private readonly Session _session;
    private readonly RareWarnings _warnings = new();
    private readonly AofFile[] _allFiles;
    private readonly ForeignWrites _foreign;
    private readonly LogGroups _groups;
    private readonly LogNames _names;
    private AofFile? _file;
    private (AofFile? File, long Bytes, long NotedBytes) _previous;
    private CheckedFile? _reader;
    private RdbLoad? _snapshot;
    private WholeAppends? _commands;
    private ReplicationId _history;
    private MemberNote _member;
    private MemberNote _announced;
    private long _offset;
    private long _zeros;
    private bool _endsWithPlace;

    /// <param name="node">The node.</param>
    /// <param name="folder">The directory of the files.</param>
    /// <param name="files">The files, in order.</param>
    /// <param name="whenOver">Called with null, or with what was wrong.</param>
    public AofLoad(
        NodeState node, ServingModule serving, Functions functions, StorageModule storage, string folder, IEnumerable<AofFile> files,
        Action<string?> whenOver)
    {
        _node = node;
        _serving = serving;
        _functions = functions;
        _storage = storage;
        _folder = folder;
        _files = new Queue<AofFile>(_allFiles = [.. files]);
        _foreign = new ForeignWrites(serving, storage, Run);
        _groups = new LogGroups(node, storage);
        _names = new LogNames(node);
        Authors = new LogAuthors(node, _foreign);
        _whenOver = whenOver;
        Stream = node.IsDurableMember && !storage.Persistence.IsReady ? new LoggedStream(node.Options.BacklogSizeBytes) : null;
        _session = serving.Sessions.AddInternal();
        // As the commands of a primary: expired keys are there until a command removes them, and nothing blocks.
        _session.Flags = SessionFlags.Primary;
    }

    /// <summary>Number of bytes read so far, of all files.</summary>
    public long LoadedBytes { get; private set; }

    /// <summary>The length and the checksum of the last increment.</summary>
    public RunningSum LastFile { get; private set; }

    /// <summary>The file that is being loaded, or the last one.</summary>
    public string FilePath => _folder + "/" + _file?.Name;

    // Where the first command or transaction begins that has not been applied.
    private long Position => _offset - _zeros - (_commands?.Pending ?? 0);

    // Whether nothing but zeros follows the last whole append.
    private bool IsAtPadding => _file!.Type == AofFileType.Increment && _zeros > 0 && Position > 0
        && _commands is { Pending: 0, HeldBytes: 0, Fault: "" };

    private WrongSum? Wrong => _reader!.Sums.WrongOutsideValues(Position - (_commands?.HeldBytes ?? 0));

    /// <summary>The last place in the replication history that the files name.</summary>
    public ReplicationPlace Place { get; private set; }

    /// <summary>The end of the replication stream; null unless a member of a durable shard starts.</summary>
    public LoggedStream? Stream { get; }

    /// <summary>Number of commands that have failed, and whose writes the data lacks.</summary>
    public long FailedCommands { get; private set; }

    /// <summary>Whether the disk has refused bytes of a file that has been loaded.</summary>
    public bool HasUnsynced { get; private set; }

    /// <summary>Which server has written which commands.</summary>
    public LogAuthors Authors { get; private set; }

    /// <inheritdoc/>
    public bool MayApply => true;

    /// <summary>Begins with the first file, or the next one.</summary>
    public void Next()
    {
        Authors.FileEnded();
        if (!_files.TryDequeue(out AofFile? next))
        {
            _storage.Aof.Writer.NotesNames |= _names.Present is not [];
            if (Authors.Judge() is var fault && (fault is not null || !Authors.NeedsSecondPass)) _whenOver(fault ?? _groups.Judge());
            else LoadAgain();
            return;
        }

        _previous = (_file, _offset, 0);
        _file = next;
        _reader = new CheckedFile(_node, FilePath);
        _offset = _zeros = 0;
        _history = default;
        _snapshot = null;
        _commands = null;
        Read();
    }

    /// <summary>After a failure: reports whether checksums prove that the snapshot or the command at fault is as it was written.</summary>
    public void CheckFailedFile(Action<bool> then)
    {
        bool isOfSnapshot = _snapshot is not null && _commands is null;
        if (!isOfSnapshot && _commands is not { IsDamaged: false, Fault.Length: > 0 })
        {
            then(false);
            return;
        }

        var file = new CheckedFile(_node, FilePath);
        SumCheck sums = file.Sums;
        // Bytes that end with their own CRC have the CRC 0.
        file.CheckRest(isRead => then(isRead && (isOfSnapshot ? sums.Sum.Crc == 0 : sums.Wrong is null && sums.VerifiedTo > Position)));
    }

    /// <inheritdoc/>
    public string? WhyNot(in Arguments call) => _node.Names.FindLogged(call) is null
        ? $"Unknown command '{Encoding.Latin1.GetString(call[0])}' reading the append only file" : null;

    /// <inheritdoc/>
    public ApplyOutcome Apply(in Arguments call, int size) =>
        ApplyOutcome.Of(Authors.TryApply(_session, call, size, out string? fault) ? fault : Run(call, size));

    private void LoadAgain()
    {
        _storage.BesideKeys.DropWithKeys(FreeMode.Later);
        Authors = new LogAuthors(_node, _foreign, Authors);
        (_session.Db, LoadedBytes, FailedCommands, _groups.Present) = (_node.Databases[0], 0, 0, KeyGroups.None);
        (_names.Present, _file) = (null, null);
        Stream?.Dispose();
        foreach (AofFile file in _allFiles) _files.Enqueue(file);
        Next();
    }

    private string? Run(in Arguments call, int size)
    {
        if (_storage.BesideKeys.TryTake(call, RecordSource.File)) return null;
        if (SlotNotes.TryApply(_node.Databases, _storage.Indexes, _groups.Present, call)) return null;
        ApplyOutcome outcome = StreamErrors.Execute(_serving, _session, call, size);
        if (outcome.Fault is not { } error) return outcome.FaultWithoutWait;
        string name = _node.Names.FindLogged(call)!.FullName;
        if (name == "select") return $"The file uses more than the {_node.Databases.VisibleCount} databases of the configuration";
        if (StreamErrors.WhyUnsupported(_node, error, call) is { } reason) return reason;
        string text = $"The command '{name}' in the append only file {_file!.Name} has failed: {error}";
        if (_node.Options.PropagationErrorBehavior == PropagationError.Panic) return text + ". propagation-error-behavior is panic";
        _node.Statistics.UnexpectedErrorReplies++;
        FailedCommands++;
        Authors.Failed(call, error);
        if (_warnings.Take(_node.Now.Monotonic, "== CRITICAL == " + text) is { } warning) _node.Host.Log(LogLevel.Warning, warning);
        return null;
    }

    /// <inheritdoc/>
    public void BeginTransaction()
    {
    }

    /// <inheritdoc/>
    public void Applied(ReadOnlySpan<byte> unit)
    {
        if (unit[0] == '#') _reader!.Sums.TakeAnnotation(unit);
        if (unit.StartsWith(RunningSum.Prefix)) return;
        Authors.Read(unit);
        _groups.Read(unit);
        _names.Read(unit);
        if (_file!.Type == AofFileType.Increment) Stream?.Read(unit);
        if (unit[0] == '#') _storage.ChangeMarks?.Load(unit);
        if (unit[0] != '#') Place = Place with { IsPassed = true };
        else if (ReplicationPlace.TryRead(unit, _history, out ReplicationPlace place)) Reached(place, namesId: unit.Count((byte)':') > 2);
        else if (MemberNote.TryRead(unit, out MemberNote note)) _announced = note;
        else if (unit.SequenceEqual(MemberNote.Cut)) EndLife();
        else if (AofNotes.ReadFollows(unit) is { } length) _previous.NotedBytes = length;
    }

    // The note about the member comes before the annotation with the replication id, and holds until the next one.
    private void Reached(ReplicationPlace place, bool namesId)
    {
        if (namesId) _member = _announced;
        (Place, _history, _announced) = (place with { Member = _member }, place.Id, default);
        _commands!.Holds = NeedsWholeAppends;
        Stream?.Reach(place.Id, place.Offset, namesId);
    }

    // What a tool has left of the file still belongs to its term.
    private void EndLife()
    {
        _announced = Place.Member with { Life = default };
        Reached(Place, namesId: true);
    }

    private bool NeedsWholeAppends => _file!.Type == AofFileType.Increment && !_storage.Persistence.IsReady && !Place.IsPassed
        && !Place.Member.Life.IsNone && _node.IsDurableMember;

    // A process that was killed leaves its last appends in the kernel's memory. Clients must not read what a power failure would take back,
    // and no later append may be on disk before them.
    private void SyncAndGoOn()
    {
        if (_file is not { Type: AofFileType.Increment })
        {
            Next();
            return;
        }

        _node.Host.Submit(new FileWork
        {
            Worker = Worker.Log,
            Verb = FileVerb.Sync,
            Path = FilePath,
            OtherPath = FilePath + AofFiles.UnsyncedSuffix,
            WhenDone = work =>
            {
                if (work is FileWork { Fault: not FileFault.None } failed)
                    _node.Host.Log(LogLevel.Warning, $"Cannot sync the append only file {_file.Name}: {failed.Error}");
                HasUnsynced |= work is FileWork { Fault: FileFault.Other or FileFault.NoSpace };
                Next();
            },
        });
    }

    private void Read() => _reader!.ReadNext(Take);

    private void Read(AofFile file, long offset, int maxBytes, Action<FileWork> then) => _node.Host.Submit(new FileWork
    {
        Worker = Worker.Log,
        Verb = FileVerb.Read,
        Path = _folder + "/" + file.Name,
        Offset = offset,
        MaxBytes = maxBytes,
        WhenDone = work => then((FileWork)work),
    });

    private void Take(FileWork work)
    {
        if (work.Fault != FileFault.None)
        {
            _snapshot?.Cancel();
            Fail($"Fatal error: can't open the append log file {_file!.Name} for reading: {work.Error}");
            return;
        }

        if (_offset == 0 && AofFile.FaultOfStart(_file!.Name, work.Result) is { } fault)
        {
            Fail(fault);
            return;
        }

        if (work.Result.Length == 0)
        {
            End();
            return;
        }

        if (_offset == 0 && IsSnapshot(work.Result))
            _snapshot = new RdbLoad(_node, _serving, _functions, _storage, SnapshotLoaded) { WhenHungry = Read };
        _offset += work.Result.Length;
        LoadedBytes += work.Result.Length;
        _endsWithPlace = EndsWithPlace(work.Result);
        if (_snapshot is null || _file!.Type == AofFileType.Increment) _reader!.Check(work.Result);
        if (_snapshot is { IsOver: false }) _snapshot.Feed(work.Result);
        // Any other difference may be a hole, which the commands show.
        else if (_reader!.Sums.Wrong is { FlippedByte: not null } wrong && !_storage.Damage.IsTolerant) Refuse(wrong);
        else Apply(WithBitRestored(work.Result));
    }

    // Only for a last copy. A bit in an earlier piece has been applied as it was.
    private byte[] WithBitRestored(byte[] piece)
    {
        long startBit = 8 * (_offset - piece.Length);
        if (_reader!.Sums.Wrong?.FlippedBit - startBit is not (>= 0 and long bit)) return piece;
        byte[] restored = [.. piece];
        restored[bit / 8] ^= (byte)(1 << (int)(bit % 8));
        return restored;
    }

    private static bool EndsWithPlace(ReadOnlySpan<byte> bytes) => bytes.EndsWith("\r\n"u8)
        && ReplicationPlace.TryRead(bytes[(bytes[..^1].LastIndexOf((byte)'\n') + 1)..], default, out _);

    // The rest of this file cannot be loaded.
    private void Fail(string fault)
    {
        if (!_storage.Damage.TryTolerate(fault))
        {
            _whenOver(fault);
            return;
        }

        if (_commands is { HeldBytes: > 0 }) ReleaseHeld();
        Next();
    }

    private void Refuse(WrongSum wrong) => Fail($"The append only file {_file!.Name} {wrong}. {WaysOn} {WayToCut(wrong.From)}");

    private string WayToCut(long validBytes) =>
        $"Or make a backup of the file and cut it, which loses all writes after byte {validBytes}: {RepairCommand}";

    private void CheckSums(WrongSum? known, Action whenRight) => _reader!.CheckBlocks(allowsEdits: !_storage.Damage.IsSupervised, block =>
    {
        if ((known ?? block) is { } wrong) Refuse(wrong);
        else whenRight();
    });

    private static bool IsSnapshot(ReadOnlySpan<byte> bytes) => bytes.StartsWith("REDIS"u8) || bytes.StartsWith("VALKEY"u8);

    private void SnapshotLoaded(string? fault)
    {
        if (fault is not null)
            Fail($"Error reading the RDB preamble of the append only file {_file!.Name} near byte {_snapshot!.Decoder.Consumed}, " +
                $"AOF loading aborted: {fault}");
        else
        {
            Place = ReplicationPlace.Of(_snapshot!.Decoder.Facts);
            _groups.Present = _snapshot.Decoder.Facts.KeyGroups;
            _names.Present = _snapshot.Decoder.Facts.NotesNames ? [] : null;
            Authors.BaseLoaded(_snapshot.Decoder);
            Apply(_snapshot.Decoder.Rest);
        }
    }

    private void Apply(ReadOnlySpan<byte> bytes)
    {
        _commands ??= new WholeAppends(this) { Holds = NeedsWholeAppends };
        // Until something follows them, these may be zeros at the end of the file.
        ReadOnlySpan<byte> text = bytes.TrimEnd((byte)0);
        int zeros = bytes.Length - text.Length;
        if (text.Length > 0)
        {
            _names.Enter(_file!);
            for (; _zeros > 0; _zeros -= Math.Min(_zeros, PieceBytes)) _commands.Receive(new byte[Math.Min(_zeros, PieceBytes)]);
            _commands.Receive(text);
            _names.Leave();
        }

        _zeros += zeros;
        if (_commands.Fault.Length == 0) Read();
        else if (MayHaveHole) new AofHole(_node, FilePath, Position, _offset, CutHoleOrRefuse).Search();
        else RefuseDamage();
    }

    // Of a file that does not note its syncs, nothing says whether a hole was ever on disk. The first note comes soon.
    private bool MayHaveHole =>
        _commands!.IsDamaged && _file!.Type == AofFileType.Increment && (_commands.NotesSyncs || Position < AofNotes.SyncedEveryBytes);

    private void CutHoleOrRefuse(bool isHole)
    {
        if (isHole) _reader!.CheckRest(CutHole);
        else RefuseDamage();
    }

    // A hole spoils the checksums behind it. But a value may have a sector of zeros as well, and a flipped bit beside it.
    private void CutHole(bool isFileRead)
    {
        WrongSum? wrong = Wrong;
        bool isExplained = wrong is { FlippedByte: null } && wrong.To > Position;
        if (isFileRead) CheckSums(isExplained ? null : wrong, () => CutEndOr(RefuseDamage));
        else RefuseDamage();
    }

    // A command that is well-formed, and that this node cannot run, is no reason to give up the writes after it.
    private void RefuseDamage() => Fail(_commands!.IsDamaged
        ? $"Bad file format reading the append only file {_file!.Name}, at byte {Position}: {_commands.Fault}. If another node has the " +
            "data, move the directory of the file aside and let this node copy from there as a replica. Otherwise make a backup of it, " +
            $"and cut the file, which loses all writes after that byte: {RepairCommand}"
        : $"Cannot load the append only file {_file!.Name}, at byte {Position}: {_commands.Fault}. The command is well-formed, so keep " +
            "the file as it is. Start this node with the options of the server that has written it. If that is a newer server, run " +
            "BGREWRITEAOF there, without further writes of that kind.");

    private string RepairCommand => $"hexad check-aof --fix {_storage.Aof.ManifestPath}";

    // The file has ended. Only the last one may end in the middle of a command: the server was killed while it wrote.
    private void End()
    {
        if (_snapshot is { IsOver: false }) _snapshot.End();
        else CheckSums(Wrong, EndCommands);
    }

    // Without a supervisor, an operator may have removed commands.
    private bool IsPreviousShort => _previous.File is { Type: AofFileType.Increment } && _previous.Bytes < _previous.NotedBytes
        && (_storage.Damage.IsSupervised || _previous.Bytes == 0);

    private void EndCommands()
    {
        if (IsPreviousShort)
        {
            _file = _previous.File!;
            Fail($"The append only file {_file.Name} has only {_previous.Bytes} of its {_previous.NotedBytes} bytes. {WaysOn}");
            return;
        }

        if (_commands is { Pending: 0, HeldBytes: > 0 })
        {
            CutEndOr(ApplyHeld);
            return;
        }

        if (Position == _offset)
        {
            LastFile = _reader!.Sums.Sum;
            SyncAndGoOn();
            return;
        }

        // Without checksums, this is the sign of a wrong length: the last append is whole, and yet a command is open.
        if (_endsWithPlace && NeedsWholeAppends && _reader!.Sums.VerifiedTo == 0)
        {
            Fail($"The append only file {_file!.Name} has a command at byte {Position} that does not end. {WaysOn} {WayToCut(Position)}");
            return;
        }

        CutEndOr(() => Fail($"Unexpected end of file reading the append only file {_file!.Name}. You can: 1) Make a backup of your " +
            $"AOF file, then use '{RepairCommand}'. 2) Alternatively you can set the 'aof-load-truncated' " +
            $"configuration option to yes and restart the server. The last complete command ends at byte {Position}."));
    }

    private void ReleaseHeld()
    {
        _names.Enter(_file!);
        _commands!.Release();
        _names.Leave();
    }

    private void ApplyHeld()
    {
        ReleaseHeld();
        if (_commands!.Fault.Length == 0) End();
        else RefuseDamage();
    }

    // Files that follow have to be empty: if the power fails in the middle of a rewrite, the next file may be named and not begun. A base
    // is complete before anything follows it.
    private void CutEndOr(Action refuse)
    {
        var rest = new Queue<AofFile>(_files);
        if ((_node.Options.AppendLoadTruncated || IsAtPadding) && (_file!.Type != AofFileType.Base || rest.Count == 0)) Look();
        else refuse();

        void Look()
        {
            if (!rest.TryDequeue(out AofFile? next)) _reader!.SumUpTo(Position - (_commands?.HeldBytes ?? 0), CutEnd);
            else Read(next, 0, 1, first =>
            {
                if (first.Size > 0) refuse();
                else Look();
            });
        }
    }

    private void CutEnd(RunningSum? kept)
    {
        if (kept is null)
        {
            Fail($"Fatal error: can't read the append log file {_file!.Name} a second time");
            return;
        }

        LastFile = kept.Value;
        LoadedBytes -= _offset - LastFile.Length;
        _storage.TornEnd.Note(Truncate);
    }

    private void WarnOfCut()
    {
        _node.Host.Log(LogLevel.Warning, $"!!! Warning: short read while loading the AOF file {_file!.Name}!!!");
        _node.Host.Log(LogLevel.Warning, $"AOF {_file.Name} loaded anyway because aof-load-truncated is enabled");
        _node.Host.Log(LogLevel.Warning, $"Truncating the AOF {_file.Name} at offset {LastFile.Length}");
    }

    private void Truncate()
    {
        if (IsAtPadding) _node.Host.Log(LogLevel.Notice, $"Removing {_zeros} zeros from the end of the AOF {_file!.Name}");
        else WarnOfCut();
        _node.Host.Submit(new FileWork
        {
            Worker = Worker.Log,
            Verb = FileVerb.CutTo,
            Path = _folder + "/" + _file!.Name,
            Offset = LastFile.Length,
            WhenDone = work =>
            {
                if (((FileWork)work).Fault == FileFault.None) SyncAndGoOn();
                else _whenOver($"Error truncating the AOF file {_file.Name}: {((FileWork)work).Error}");
            },
        });
    }
}
