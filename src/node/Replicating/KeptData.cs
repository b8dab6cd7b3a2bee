// What a member of a durable shard gives up because of a takeover. It may have acknowledged writes that the new primary lacks. It has
// such writes for sure if the primary was elected without one that the member knows to be committed (CommittedWrites).
// What it has beyond a torn end of the primary was acknowledged only if that disk has lost synced sectors, which nobody can tell.
//
//   in memory                      saved as kept-*.rdb; no full copy begins before that
//   in the append-only file        the next rewrite moves the files into a subdirectory
//   only in the dump               renamed to kept-dump-*.rdb
//
// A member empties its memory for a full copy, and after a script that it has ended. If the takeover comes before the copy is complete,
// only its files are left. A member that can continue the primary's stream gives up nothing.
using System;
using System.Linq;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Replication;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;

namespace Hexad.Replicating;

/// <summary>Keeps the data that a member gives up.</summary>
public sealed class KeptData(NodeState node, Functions functions, StorageModule storage, ReplicationModule replication)
{
    private const int RetryMs = 5000, LookEveryMs = 5000;

    private string? _settled;
    private bool _isSaving;
    private MonotonicMs _retryAt;
    private MonotonicMs _lookAt;

    // The last takeover that the data knew which is gone from memory; null if none is gone.
    private long? _emptiedAfter;

    // A snapshot that is needed only if a takeover comes before the next full copy.
    private string? _spare;

    private (string? Name, string? Fault) _requested;

    /// <summary>Returns the time of the last takeover that the member's record knows, or 0.</summary>
    public Func<long> TakeoverTime { get; set; } = static () => 0;

    /// <summary>Returns whether the member's shard waits for an operator.</summary>
    public Func<bool> HasShardStopped { get; set; } = static () => false;

    /// <summary>The name of the last file that was saved, and is still in the node's folder; empty if there is none.</summary>
    public string LastFile { get; private set; } = "";

    /// <summary>The same, unless it is only needed if a takeover comes: the shard has all acknowledged writes of that one.</summary>
    public string FileToRestore => LastFile == _spare ? "" : LastFile;

    /// <summary>Whether the append-only file has data that is gone from memory. A restart loads it.</summary>
    public bool IsOnlyInLog => storage.Aof is { IsOnlyCopy: true, IsComplete: true } && _spare is null;

    /// <summary>Whether it is of no use to ask the primary for a full copy now.</summary>
    internal bool IsBusy => _isSaving || replication.Member.Committed.IsLoading || node.Now.Monotonic < _retryAt;

    // Null if the node is no member, or has no data of its shard. A new node gets function libraries from the tool that adds it.
    private MemberClaim? ClaimWithData => replication.Member.Claim is { } claim
        && (node.Databases.KeyCount > 0 || (functions.Libraries.Count > 0 && !claim.Position.Term.IsNone))
        && (replication.History.Marker.Shard.IsNone || replication.History.Marker.Shard == claim.Shard) ? claim : null;

    /// <summary>
    /// Saves the data that a tool is about to replace, which asks with the same id until it gets the path or an error.
    /// </summary>
    public (string? Path, string? Fault) SaveBeforeNewCopy(long id)
    {
        string name = $"kept-region-{id}-{node.Options.Port}.rdb";
        if (_requested.Name == name) return (_requested.Fault is null ? node.InFolder(name) : null, _requested.Fault);
        if (_isSaving) return default;
        _isSaving = true;
        if (!SideDump.TryBegin(node, storage, node.InFolder(name), Done)) _isSaving = false;
        return default;

        void Done(string? fault)
        {
            (_isSaving, _requested) = (false, (name, fault));
            if (fault is null) LastFile = name;
        }
    }

    /// <summary>The node has loaded its data. Files that an earlier run has kept are reported, too.</summary>
    internal void DataIsReady() => LastFile = LastOf(storage.NamesAtStart);

    /// <summary>Once a second. The report of a file ends when an operator has removed it.</summary>
    internal void Cron()
    {
        if (LastFile.Length == 0 || node.Now.Monotonic < _lookAt) return;
        _lookAt = new MonotonicMs(long.MaxValue);
        node.Host.Submit(new FileWork { Worker = Worker.Snapshot, Verb = FileVerb.List, Path = node.Options.Directory, WhenDone = Listed });

        void Listed(Work work)
        {
            _lookAt = node.Now.Monotonic + LookEveryMs;
            if (work is FileWork { Fault: FileFault.None } list && !list.Names.Contains(LastFile)) LastFile = LastOf(list.Names);
        }
    }

    /// <summary>A full copy is about to replace the data. False if that has to be saved first, which then begins.</summary>
    /// <param name="began">The term of the primary, and the offset at which it has begun.</param>
    /// <param name="beganAtCut">The same for a term that has begun at a torn end; default if there is none.</param>
    internal bool TryGiveUp(Position began, Position beganAtCut)
    {
        long takeover = TakeoverTime();
        bool isLost = replication.Member.Committed.IsLostIn(began);
        if (takeover > _emptiedAfter || (isLost && _emptiedAfter is not null)) KeepFiles();
        if (ClaimWithData is not { } claim) return true;
        bool isTakenOver = takeover > claim.Position.Term.TakeoverTime;
        bool isBeyondCut = claim.Position.Term < beganAtCut.Term && claim.Position.Offset > beganAtCut.Offset;
        if (isTakenOver || isLost) storage.Aof.KeepFiles();
        else if (!isBeyondCut) return true;
        // With the offset in the name, a member that restarts with less data does not overwrite what it has saved.
        string cause = isTakenOver ? $"{takeover}" : isLost ? "committed" : "torn";
        string name = $"kept-{cause}-{claim.Member.Node.ToString()[..8]}-{claim.Position.Offset.Value}.rdb";
        if (name == _settled)
        {
            replication.Member.Committed.Forget();
            return true;
        }

        if (_isSaving) return false;
        _isSaving = true;
        if (!SideDump.TryBegin(node, storage, node.InFolder(name), fault => Saved(name, isTakenOver, fault))) _isSaving = false;
        return false;
    }

    /// <summary>The data has a part of a script, and is dropped next. Unless the log has it, only a snapshot can keep it.</summary>
    internal void SaveWithPartOfScript()
    {
        if (ClaimWithData is not { } claim || _isSaving || (storage.Aof.IsComplete && !storage.Aof.Writer.HasFailed)) return;
        string name = $"kept-script-{claim.Member.Node.ToString()[..8]}-{claim.Position.Offset.Value}.rdb";
        _isSaving = true;
        if (!SideDump.TryBegin(node, storage, node.InFolder(name), SpareSaved)) SpareSaved("another snapshot is in progress");

        void SpareSaved(string? fault)
        {
            _isSaving = false;
            // After a takeover in the meantime, the file stays for good.
            if (fault is null) (LastFile, _spare) = (name, _emptiedAfter is null ? null : name);
            node.Host.Log(LogLevel.Warning, fault is not null ? $"The dropped data cannot be saved in {name}: {fault}"
                : $"The dropped data, with a part of the script, is in {node.InFolder(name)} until this node has a new copy.");
        }
    }

    /// <summary>Memory is emptied next, for data that has not arrived yet.</summary>
    internal void MemoryIsEmptied()
    {
        if (ClaimWithData is not { } claim) return;
        _emptiedAfter ??= claim.Position.Term.TakeoverTime;
        storage.Aof.IsOnlyCopy = true;
        if (!node.Options.AppendOnly) storage.LastDump.Protect(name => LastFile = LastOf([LastFile, name]));
    }

    /// <summary>A full copy has been loaded.</summary>
    internal void Copied()
    {
        _emptiedAfter = null;
        replication.Member.Committed.Forget();
        storage.LastDump.Release();
        if (_spare is null) return;
        node.Host.Submit(new FileWork { Worker = Worker.Snapshot, Verb = FileVerb.Delete, Path = node.InFolder(_spare) });
        (LastFile, _spare) = (LastFile == _spare ? "" : LastFile, null);
    }

    /// <summary>The node becomes a primary. With emptied memory, only an operator makes it one.</summary>
    internal void BecomesPrimary()
    {
        if (_emptiedAfter is null) return;
        KeepFiles();
        replication.Member.Committed.Forget();
    }

    // The name of a takeover's file begins with its time, and one for a torn end must hide no other.
    private static string LastOf(string[] names) => names
        .Where(static name => name.StartsWith("kept-", StringComparison.Ordinal) && name.EndsWith(".rdb", StringComparison.Ordinal))
        .OrderBy(static name => (!IsOfTornEnd(name), char.IsAsciiDigit(name["kept-".Length])))
        .ThenBy(static name => name, StringComparer.Ordinal).LastOrDefault() ?? "";

    private static bool IsOfTornEnd(string name) => name.StartsWith("kept-torn-", StringComparison.Ordinal);

    private void KeepFiles()
    {
        storage.Aof.KeepFiles();
        storage.LastDump.Keep();
        (_emptiedAfter, _spare, storage.Aof.IsOnlyCopy) = (null, null, false);
    }

    private void Saved(string name, bool isTakenOver, string? fault)
    {
        _isSaving = false;
        if (fault is null)
        {
            (_settled, LastFile) = (name, IsOfTornEnd(name) ? LastOf([LastFile, name]) : name);
            string why = isTakenOver ? "An operator has let the durable shard go on with the data of another member."
                : IsOfTornEnd(name) ? "The durable shard has elected a member whose append-only file had a torn end."
                : "The durable shard has elected a member that lacks committed writes, as after a start from an old copy of its files.";
            node.Host.Log(LogLevel.Warning, $"{why} What this one had is kept in {node.InFolder(name)}. "
                + "Delete that file when nobody needs it.");
            return;
        }

        // A node that is set to store nothing may have no directory to write to, and must not stay out of its shard for that.
        bool persists = node.Options.AppendOnly || node.Options.Save.Rules.Length > 0;
        if (persists) _retryAt = node.Now.Monotonic + RetryMs;
        else _settled = name;
        node.Host.Log(LogLevel.Warning, $"The data that this member gives up cannot be saved in {name}: {fault}. " + (persists
            ? "This member copies nothing from its primary until it is saved. Free space on its disk." : "It is dropped."));
    }
}
