using System;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;

namespace Hexad.Serving;

/// <summary>What data commands need from the node.</summary>
public sealed class EngineServices(NodeState node, ServingModule serving, Databases databases, SeededRandom random)
    : CommandServices(databases, node.Options, random)
{
    private const int MaxInPlaceBytes = 1024 * 1024;

    // Stacks and the managed heap count against ulimit -d before they are used.
    private const long ProgramBytes = 128L << 20;

    private long _machineBytes;

    /// <summary>Raised when all keys have been removed or replaced.</summary>
    public event Action? Flushed;

    /// <summary>Set while indexes lack changes of keys. It runs at the end of a call, whose time it counts towards.</summary>
    public Action? AfterCall { get; set; }

    /// <summary>The memory of the machine or the container has been read; 0 if it is not known.</summary>
    public void MachineMeasured(long bytes)
    {
        _machineBytes = bytes;
        if (bytes > 0) Propagation.AssuredBytes = Math.Min(Propagation.HighestLimitBytes, bytes / 8);
    }

    /// <inheritdoc/>
    /// <remarks>Each sink takes a copy. An eighth of the free memory is left for buffers that are not full.</remarks>
    public override long PropagationLimit(int ownCopies = 0, long heldBytes = 0)
    {
        if (_machineBytes == 0 || Propagation.AssuredBytes == Propagation.HighestLimitBytes) return Propagation.AssuredBytes;
        int copies = 1 + ownCopies;
        foreach (IPropagationSink sink in CollectionsMarshal.AsSpan(serving.Sinks)) copies += sink.WantsOwn ? 1 : 0;
        long freeBytes = (_machineBytes - ProgramBytes - serving.Eviction.AllBytes - heldBytes) / 8 * 7;
        return Math.Clamp(freeBytes / copies, Propagation.AssuredBytes, Propagation.HighestLimitBytes);
    }

    /// <summary>Lines of INFO stats.</summary>
    public void AddInfo(InfoText text)
    {
        text.Line("keyspace_hits", KeyspaceHits);
        text.Line("keyspace_misses", KeyspaceMisses);
        text.Line("expired_subkeys", ExpiredFields);
        text.Line("expired_fields", ExpiredFields);
    }

    /// <inheritdoc/>
    public override void KeyChanged(Database db, ReadOnlySpan<byte> key)
    {
        db.NoteModified(key);
        KeyChanged(db, key, serving.Dispatcher.Running is null ? null : serving.Dispatcher.Outermost);
    }

    /// <summary>A key was changed by a client, or has expired or was evicted: then <paramref name="by"/> is null.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void KeyChanged(Database db, ReadOnlySpan<byte> key, Session? by)
    {
        if (node.Conditions != 0) serving.ReplicaExpiry.KeyChanged(db, key);
        if (by is null && serving.Commit.Gate.IsOn) serving.Commit.Gate.KeyChanged(key);
        if (serving.KeyWaits.Any) serving.KeyWaits.KeyChanged(db, key);
        if (serving.Watches.Count > 0) serving.Watches.KeyChanged(db, key);
        if (serving.IsTracking) serving.Tracker.KeyChanged(db, key, by);
    }

    /// <inheritdoc/>
    public override void WriteShowsIn(ReadOnlySpan<byte> key)
    {
        if (serving.Commit.Gate.IsOn) serving.Commit.Gate.KeyChanged(key);
    }

    /// <inheritdoc/>
    public override void LinkedKeyChanged(Database db, ReadOnlySpan<byte> key) => serving.ChangeLog?.LabelLinkedKey(db.Index, key);

    /// <inheritdoc/>
    public override void KeyReady(Database db, ReadOnlySpan<byte> key)
    {
        if (serving.KeyWaits.Any) serving.KeyWaits.KeyChanged(db, key);
    }

    /// <inheritdoc/>
    public override void DatabaseChanged(Database? db)
    {
        if (db is null) Flushed?.Invoke();
        serving.Redelivery?.DatabaseChanged(db);
        KeysReplaced(db);
    }

    /// <summary>Many keys have come or gone in a database, or in any if it is null; the rest of the data is still there.</summary>
    public void KeysReplaced(Database? db)
    {
        LookAtKeysAgain(db);
        if (serving.IsTracking) serving.Tracker.DatabaseChanged();
    }

    /// <summary>A load has ended, from a file or from the primary. Nobody could read its keys before, so no cache has them.</summary>
    internal void KeysLoaded() => LookAtKeysAgain(null);

    private void LookAtKeysAgain(Database? db)
    {
        serving.Commit.Gate.EverythingChanged();
        if (serving.KeyWaits.Any) serving.KeyWaits.DatabaseChanged(db);
        if (serving.Watches.Count > 0) serving.Watches.DatabaseChanged(db);
    }

    /// <inheritdoc/>
    public override void Block(in CommandContext call, in KeyWait wait) => serving.KeyWaits.Block(serving.Dispatcher.Running!, call, wait);

    /// <inheritdoc/>
    public override object? Progress => serving.Dispatcher.Running!.Progress;

    /// <inheritdoc/>
    public override bool IsRunningAgain => serving.Dispatcher.IsRunningAgain;

    /// <inheritdoc/>
    public override bool YieldsAtEachChance => node.Host.InterruptsAtEachChance;

    /// <summary>Whether the running call is a write of a single shard, of which this node is a converted standby.</summary>
    public bool RepeatsSingleShard { get; set; }

    /// <inheritdoc/>
    /// <remarks>A write that this node only repeats may be one of a single shard, whose log takes all.</remarks>
    public override bool LogsChanges => serving.ChangeLog is not null && !RepeatsWrite;

    /// <inheritdoc/>
    public override bool RunsOnAllShards => serving.Dispatcher.Outermost is { } session
        && (session.IsForwarded ? serving.Dispatcher.Depth == 1 : RepeatsWrite);

    private bool RepeatsWrite =>
        RepeatsSingleShard || node.IsLoading || (serving.Dispatcher.Outermost?.Flags & SessionFlags.Primary) == SessionFlags.Primary;

    /// <inheritdoc/>
    public override bool ShowsOneServer =>
        serving.Dispatcher.Outermost is { } session && (session.Port is not null || session.IsForwarded || session == serving.Part.Session);

    /// <inheritdoc/>
    public override void Yield(object progress)
    {
        Session session = serving.Dispatcher.Running!;
        session.Progress = progress;
        if (session.IsClosing) session.EndProgress();
        session.Flags |= SessionFlags.Unfinished | SessionFlags.Yielded;
    }

    /// <inheritdoc/>
    public override bool MayReadAllKeys(in CommandContext call) =>
        serving.AccessControl.MayReadAllKeys(serving.Dispatcher.Running?.User, call.Row, call.Arguments);

    /// <inheritdoc/>
    /// <remarks>The stream or the log of a sharded node may be that of a single shard, which is being converted.</remarks>
    public override bool MayIgnoreSlots(in CommandContext call)
    {
        if (call.Db.Expired == ExpiredKeys.Ignore && serving.Dispatcher.Outermost is { IsClient: false }) return true;
        if (Options.ClusterSingleShard) CountUnshardable("the command", call.Row.FullName);
        return base.MayIgnoreSlots(call);
    }

    /// <inheritdoc/>
    public override void CountUnshardable(string kind, string name) => serving.ShardObserver?.CountFailing(kind, name);

    /// <inheritdoc/>
    /// <remarks>A reply that exceeds a limit of output must not be sent in part, and a longer one would delay the other clients.</remarks>
    public override bool TryReplyInPlace(in CommandContext call, ReadOnlySpan<byte> value) =>
        call.MayBlock && value.Length <= MaxInPlaceBytes
        && node.Options is { ClientOutputBufferLimits.Normal: { HardBytes: 0, SoftBytes: 0 }, MaxMemoryClientsBytes: 0 }
        && serving.Dispatcher.Running is { Subscriptions: null, Link: { } link } && call.Reply.Target == link.Output
        && serving.Commit.TrySendNow(link, value, isWrite: (call.Row.Flags & Flags.ReadOnly) == 0);

    /// <inheritdoc/>
    public override bool IsPropagating
    {
        get
        {
            foreach (IPropagationSink sink in CollectionsMarshal.AsSpan(serving.Sinks))
                if (sink.WantsOwn) return true;
            return false;
        }
    }

    /// <inheritdoc/>
    public override bool BeginsPop(bool mayBlock) => serving.Redelivery?.Asked(serving.Dispatcher.Running!, mayBlock) == true;

    /// <inheritdoc/>
    public override void PopsFrom(int database, ReadOnlySpan<byte> key) => serving.Redelivery!.AskedFor(database, key);

    /// <inheritdoc/>
    public override bool DefersPop(in CommandContext call) => serving.PlannedStops?.DefersPop(serving.Dispatcher.Running!) == true
        || serving.ApplicationPause.Defers(serving.Dispatcher.Running!, call.Row, call.Arguments);

    /// <inheritdoc/>
    public override void Popped(in PoppedElement popped) => serving.Redelivery!.Taken(serving.Dispatcher.Running!, popped);

    /// <inheritdoc/>
    public override void Publish(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message) => serving.Messages.Notify(channel, message);

    /// <inheritdoc/>
    public override void Notify(EventClass eventClass, string what, ReadOnlySpan<byte> key, Database db)
    {
        // What happens to keys that are on their way here is no event yet.
        if (db.Index < node.Databases.VisibleCount) serving.Messages.Notify(what, key, db.Index);
    }
}
