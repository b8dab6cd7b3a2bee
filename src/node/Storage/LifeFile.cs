// The life of a member of a durable shard on disk: a small file beside nodes.conf names the life, and so do the data files.
//
//   start:     life file ─▶ data files ─▶ do both name the life, with enough data? ─▶ it goes on; else a new one begins
//   running:   MemberLife says what the file has to be, and what may be confirmed meanwhile
//   shutdown:  stop confirming ─▶ save ─▶ life file
//
// The offset in the file follows the log once a second. So a log that has been cut, or replaced by an older copy, ends the life, unless it
// lacks no more than the last second. A node that has never stored a life has no such file.
using System;
using Hexad.Core;
using Hexad.Options;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Storage;

/// <summary>Reads and writes the life file.</summary>
public sealed class LifeFile(NodeState node, StorageModule storage)
{
    private const int RetryMs = 200;
    private const int RaiseMs = 1000;
    private readonly RareWarnings _warnings = new();
    private bool _isWriting;
    private MonotonicMs _retryAt;
    private MonotonicMs _raiseAt;

    /// <summary>The life, and what it has confirmed.</summary>
    public MemberLife Life { get; } = new();

    /// <summary>The append-only file, as far as the life depends on it.</summary>
    public LogState Log
    {
        get
        {
            bool syncsAlways = node.IsDurableMember && node.Options is { AppendOnly: true, AppendFsync: AppendFsync.Always };
            if (!syncsAlways && !Life.IsStored) return default;
            AofWriter writer = storage.Aof.Writer;
            ReplicationPlace synced = writer.SyncedPlace;
            return new LogState(syncsAlways, storage.Aof.IsComplete, synced.Member.Life, synced.Offset,
                writer.IsAtRest ? storage.DataHistory.Offset : synced.Offset);
        }
    }

    private string Path => node.InFolder(node.Options.ClusterConfigFile) + ".life";

    /// <summary>Reads the file of a member that starts, before its data. A file that cannot be read counts as damage.</summary>
    public void Load(Action then)
    {
        if (!node.IsDurableMember) then();
        else node.Host.Submit(new FileWork { Worker = Worker.State, Verb = FileVerb.Read, Path = Path, WhenDone = Read });

        void Read(Work work)
        {
            var file = (FileWork)work;
            if (file.Fault is FileFault.None or FileFault.NotFound)
            {
                Life.Found(StoredLife.Parse(file.Result));
                then();
                return;
            }

            storage.Damage.Refuse(Path, $"Fatal error: can't read {Path}: {file.Error}");
        }
    }

    /// <summary>Replaces the file if the life or the options have changed, or the log has grown.</summary>
    public void Update()
    {
        MonotonicMs now = node.Now.Monotonic;
        if (_isWriting || now < _retryAt || Life.NextToStore(storage.DataHistory.Offset, Log, now >= _raiseAt) is not { } next) return;
        (_isWriting, _raiseAt) = (true, now + RaiseMs);
        Write(next, isWritten =>
        {
            _isWriting = false;
            if (isWritten) Life.Stored();
            else _retryAt = node.Now.Monotonic + RetryMs;
        });
    }

    /// <summary>
    /// The node ends, and has saved its data: the next start continues the life. After a failure of the log, the file stays as it is,
    /// since the log may lack the last pings.
    /// </summary>
    public void Finish(Action then)
    {
        if (!node.IsDurableMember || Life.Life.IsNone || !storage.Persistence.IsReady || storage.Aof.Writer.HasFailed) then();
        else Write(Life.Last(), _ => then());
    }

    private void Write(StoredLife content, Action<bool> then) => node.Host.Submit(new FileWork
    {
        Worker = Worker.State,
        Verb = FileVerb.Replace,
        Path = Path,
        OtherPath = Path + ".spare",
        Bytes = content.ToBytes(),
        WhenDone = work =>
        {
            var file = (FileWork)work;
            if (file.Fault != FileFault.None && _warnings.Take(node.Now.Monotonic, $"Can't write {Path}: {file.Error}") is { } warning)
                node.Host.Log(LogLevel.Warning, warning);
            then(file.Fault == FileFault.None);
        },
    });
}
