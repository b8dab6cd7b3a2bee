// Receives a snapshot from the primary and loads it.
//
//   direct:    link ─▶ SnapshotReceiver ─▶ RdbLoad ─▶ databases                       nothing to lose, or repl-diskless-load flushdb
//   staging:   link ─▶ SnapshotReceiver ─▶ RdbLoad ─▶ staging databases ─▶ swap       repl-diskless-load swapdb
//   by file:   link ─▶ SnapshotReceiver ─▶ file ─▶ complete? ─▶ flush ─▶ RdbLoad ─▶ databases
//
// Staging needs twice the memory. In return, the current data is served until the new data is complete, if both are of the same history,
// and stays ours if the transfer fails.
//
// What a replica could not apply from the stream is often in the snapshot as well: a database that it lacks, or an unknown type. So after
// such a failure, the file is checked before the flush, and the replica keeps its data if the file cannot be loaded.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Persistence.Rdb;
using Hexad.Replication;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;

namespace Hexad.Replicating;

/// <summary>A snapshot that is being received.</summary>
internal sealed class IncomingSnapshot : ISnapshotSink
{
    private const long MaxWaitingBytes = 16L << 20;
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly Functions _functions;
    private readonly StorageModule _storage;
    private readonly ReplicationModule _replication;
    private readonly ReplicaSide _side;
    private readonly ReplicationId _history;
    private readonly ReplicationOffset _offset;
    private readonly SnapshotReceiver _receiver;
    private readonly bool _usesFile;
    private readonly bool _usesStaging;
    private readonly bool _serves;
    private Stage _stage;
    private TemporaryFile? _file;
    private Database[]? _staging;
    private RdbLoad? _load;

    private enum Stage
    {
        /// <summary>The line before the snapshot has not come.</summary>
        Begins,

        /// <summary>It is being written to the file, or the file is being opened.</summary>
        Stores,

        /// <summary>It is being loaded into the current or the staging databases.</summary>
        Loads,

        /// <summary>It has been loaded, or has been given up.</summary>
        Over,
    }

    public IncomingSnapshot(
        NodeState node, ServingModule serving, Functions functions, StorageModule storage, ReplicationModule replication, ReplicaSide side,
        ReplicationId history, ReplicationOffset offset)
    {
        _node = node;
        _serving = serving;
        _functions = functions;
        _storage = storage;
        _replication = replication;
        _side = side;
        _history = history;
        _offset = offset;
        _receiver = new SnapshotReceiver(this);
        bool isEmpty = node.Databases.KeyCount == 0;
        _usesStaging = !isEmpty && node.Options.DisklessLoad == DisklessLoad.SwapDatabase;
        _usesFile = !isEmpty && node.Options.DisklessLoad is DisklessLoad.Disabled or DisklessLoad.OnEmptyDatabase;
        _serves = _usesStaging && replication.HasPast && replication.History.Id == history;
    }

    /// <summary>Whether storing or loading is so far behind that no more should be received.</summary>
    public bool IsBehind { get; private set; }

    /// <summary>Lines of INFO replication about the transfer. Its length is 0 if the primary has not sent it.</summary>
    public void AddInfo(InfoText text, long silentMs)
    {
        (long total, long received) = (_receiver.Total, _receiver.Received);
        text.Line("master_sync_total_bytes", total);
        text.Line("master_sync_read_bytes", received);
        text.Line("master_sync_left_bytes", total - received);
        text.Fraction("master_sync_perc", total == 0 ? 0 : received * 100.0 / total);
        text.Line("master_sync_last_io_seconds_ago", silentMs / 1000);
    }

    /// <summary>Takes bytes from the link.</summary>
    public void Receive(ReadOnlySpan<byte> bytes, out int used)
    {
        SnapshotProgress progress = _receiver.Receive(bytes, out used);
        if (_stage == Stage.Begins && _receiver.HasBegun) Begin();
        if (_stage == Stage.Over) return;
        if (progress == SnapshotProgress.Faulty) Fault(_receiver.Fault);
        else if (progress == SnapshotProgress.Complete) Received();
    }

    /// <inheritdoc/>
    public void Payload(ReadOnlySpan<byte> bytes)
    {
        if (_stage == Stage.Over) return;
        if (_stage == Stage.Begins) Begin();
        if (_file is null) _load!.Feed(bytes.ToArray());
        else _file.Append(bytes.ToArray());
        Throttle();
    }

    /// <inheritdoc/>
    public void Stream(ReadOnlySpan<byte> bytes)
    {
        if (_stage != Stage.Over) _side.Spool(bytes);
    }

    /// <summary>Cancels the transfer: the link is closed.</summary>
    public void Cancel()
    {
        if (_stage == Stage.Over) return;
        bool isLoading = _stage == Stage.Loads;
        _stage = Stage.Over;
        _load?.Cancel();
        _file?.Delete();
        if (!isLoading) return;
        if (_staging is not null)
        {
            _node.Databases.DropStaging(_staging, FreeMode.Later);
        }
        else
        {
            // Half of a dataset is of no use.
            _storage.BesideKeys.DropWithKeys(FreeMode.Later);
        }

        _storage.Persistence.LoadingFromPrimary(false);
    }

    private void Begin()
    {
        string frame = _receiver.Total == 0 ? "streamed from master with EOF" : $"{_receiver.Total} bytes from master";
        _node.Host.Log(LogLevel.Notice, $"MASTER <-> REPLICA sync: receiving {frame} {(_usesFile ? "to disk" : "to parser")}");
        if (_usesFile)
        {
            _stage = Stage.Stores;
            _file = new TemporaryFile(_node, _storage, "sync", Written);
        }
        else
        {
            BeginLoading();
            _load = new RdbLoad(_node, _serving, _functions, _storage, Loaded) { WhenHungry = Throttle, Into = _staging };
        }
    }

    private void Received()
    {
        _side.SnapshotReceived();
        if (_file is null)
        {
            _load!.End();
            return;
        }

        if (_side.NeedsFullCopy) CheckFile();
        else LoadFile();
    }

    private void CheckFile()
    {
        var file = new FileLoad(_node, _serving, _functions, _storage, _file!.Path, Checked, Unreadable, dropsExpired: false,
            onlyChecks: true);
        _load = file.Load;
        file.Start();
    }

    private void Checked(string? fault)
    {
        if (fault is null) LoadFile();
        else Fault($"The snapshot from master cannot be loaded, so this replica keeps its data: {fault}", isUnreadable: true);
    }

    private void Unreadable(FileFault fault, string error) => Fault($"Failed to read the file with the snapshot from master: {error}");

    private void LoadFile()
    {
        var file = new FileLoad(_node, _serving, _functions, _storage, _file!.Path, Loaded, Unreadable, dropsExpired: false)
        {
            WhenFound = () =>
            {
                if (_stage == Stage.Over) return;
                _node.Host.Log(LogLevel.Notice, "MASTER <-> REPLICA sync: Flushing old data");
                BeginLoading();
            },
        };
        _load = file.Load;
        file.Start();
    }

    private void BeginLoading()
    {
        _stage = Stage.Loads;
        _node.Host.Log(LogLevel.Notice, "MASTER <-> REPLICA sync: Loading DB in memory");
        // The replicas of this node have the old data. If the transfer had failed, they could have kept it.
        _replication.Primary.DropAll();
        _storage.Persistence.LoadingFromPrimary(true, _serves);
        if (_usesStaging)
        {
            _staging = _node.Databases.MakeStaging();
            return;
        }

        _replication.DataIsGone();
        _storage.BesideKeys.DropWithKeys(_node.Options.ReplicaLazyFlush ? FreeMode.Later : FreeMode.Now);
    }

    private void Loaded(string? fault)
    {
        if (_stage == Stage.Over) return;
        if (fault is not null)
        {
            Fault($"Failed trying to load the MASTER synchronization DB: {fault}", isUnreadable: true);
            return;
        }

        // If the snapshot names no database, the stream begins in database 0, like any connection.
        int database = Math.Max(0, _load!.Decoder.Facts.StreamDatabase);
        _stage = Stage.Over;
        if (_staging is not null)
        {
            _node.Host.Log(LogLevel.Notice, "MASTER <-> REPLICA sync: Swapping active DB with loaded DB");
            _node.Databases.TakeOver(_staging, FreeMode.Later);
            _serving.Services.DatabaseChanged(null);
        }

        _storage.Persistence.LoadingFromPrimary(false);
        _file?.Delete();
        // The dump may be that of another shard. If all nodes of this one were killed now, it would be loaded, and seem newer than others.
        _storage.Persistence.DumpIsOld();
        _storage.Aof.DataReplaced();
        _replication.Primary.Screen.NotePrimary(_side.PrimaryAddress, _load.Decoder.Facts.ServerVersion);
        _replication.Software.SnapshotLoaded(_load.Decoder.Facts);
        _side.SnapshotLoaded(_history, _offset, database, MemberNote.Parse(_load.Decoder.Facts.Member).Marker);
    }

    private void Fault(string why, bool isUnreadable = false)
    {
        Cancel();
        _side.SnapshotFailed(why, isUnreadable);
    }

    private void Written(string? fault)
    {
        if (fault is null) Throttle();
        else Fault($"Write error or short write writing to the DB dump file needed for MASTER <-> REPLICA synchronization: {fault}");
    }

    private void Throttle()
    {
        long waiting = (_file?.WaitingBytes ?? 0) + (_load?.WaitingBytes ?? 0);
        IsBehind = waiting > (IsBehind ? MaxWaitingBytes / 2 : MaxWaitingBytes);
        _side.SetReading();
    }
}
