// Values that arrive in parts (RESTORE-PART): from a slot migration, from MIGRATE, from the primary, or from the append-only file.
//
//   BEGIN ─▶ ADD × n ─▶ END        each part is decoded and propagated at once; the value gets its key at the end
//
// A value without a key is in no snapshot, and the parts that follow a snapshot are useless without those before it. So a full copy and a
// rewrite of the append-only file wait while a value is open. A dump does not: a replica that starts from it and gets the rest of the
// value takes a full copy.
using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Storage;

/// <summary>A value of which some parts have arrived.</summary>
public sealed class ArrivingValue(int database, byte[] key, Session? sender)
{
    public int Database => database;

    public byte[] Key => key;

    /// <summary>The session that sends it; null for the primary, the append-only file and the source of a standby.</summary>
    public Session? Sender => sender;

    /// <summary>What has been decoded; null before the first part.</summary>
    public IncomingValue? Value { get; set; }

    public MonotonicMs HeardAt { get; set; }
}

/// <summary>The values that have begun to arrive at this node.</summary>
public sealed class ArrivingValues(NodeState node, ServingModule serving)
{
    /// <summary>The error for a part of a value that is not open.</summary>
    public const string NotOpen = "ERR The first parts of this value are missing";

    /// <summary>The most values that clients can have open at a time.</summary>
    public const int MaxOpen = 1024;

    private const int TickMs = 100;

    private readonly List<ArrivingValue> _open = [];
    private readonly List<ArrivingValue> _unreported = [];

    /// <summary>The number of open values.</summary>
    public int Count => _open.Count;

    /// <summary>When <see cref="Tick"/> has something to do at the latest.</summary>
    public MonotonicMs NextWake => _open.Count + _unreported.Count == 0 ? new(long.MaxValue) : node.Now.Monotonic + TickMs;

    private bool IsReplica => (node.Conditions & (uint)NodeConditions.Replica) != 0;

    private bool MayPropagate => (node.Conditions & (uint)(NodeConditions.Replica | NodeConditions.NotPrimary)) == 0
        && serving.Pause.Scope == PauseScope.None && serving.Router is not { HasYetToServe: true };

    /// <summary>Whether a session repeats what another node has accepted. Its values may go on in another session.</summary>
    public bool IsRepeated(Session session) => (session.Flags & SessionFlags.Primary) != 0 || session == serving.Part.Session;

    /// <summary>Whether a value of a slot is open.</summary>
    public bool IsOpenIn(int slot) => _open.Count > 0 && IsOpenIn(other => other == slot);

    /// <summary>The same for several slots.</summary>
    public bool IsOpenIn(Predicate<int> isMeant) => _open.Exists(value => isMeant(node.KeySlots.Of(value.Key).Value));

    /// <summary>Opens a value. One that was open under this key is dropped.</summary>
    public void Begin(int database, ReadOnlySpan<byte> key, Session session)
    {
        Close(database, key);
        _open.Add(new ArrivingValue(database, key.ToArray(), SenderOf(session)) { HeardAt = node.Now.Monotonic });
    }

    /// <summary>The value that this session has opened under a key, or null.</summary>
    public ArrivingValue? Find(int database, ReadOnlySpan<byte> key, Session session)
    {
        int index = IndexOf(_open, database, key);
        return index >= 0 && _open[index].Sender == SenderOf(session) ? _open[index] : null;
    }

    /// <summary>Forgets the value under a key, for a command that is propagated and does the same on the replicas.</summary>
    public void Close(int database, ReadOnlySpan<byte> key)
    {
        if (IndexOf(_unreported, database, key) is >= 0 and var dropped) _unreported.RemoveAt(dropped);
        if (IndexOf(_open, database, key) is not (>= 0 and var index)) return;
        _open[index].Value?.Dispose();
        _open.RemoveAt(index);
    }

    /// <summary>Gives a value up. The replicas and the append-only file are notified as soon as this node may write.</summary>
    public void Drop(ArrivingValue value)
    {
        Close(value.Database, value.Key);
        value.Value = null;
        _unreported.Add(value);
    }

    /// <summary>Gives up the values of one sender, or with null those of all.</summary>
    public void DropAll(Session? sender = null)
    {
        for (int i = _open.Count - 1; i >= 0; i--)
            if (sender is null || _open[i].Sender == sender) Drop(_open[i]);
    }

    /// <summary>Gives up the values of some slots.</summary>
    public void DropIn(Predicate<int> isMeant)
    {
        for (int i = _open.Count - 1; i >= 0; i--)
            if (_open[i].Database < node.Databases.VisibleCount && isMeant(node.KeySlots.Of(_open[i].Key).Value)) Drop(_open[i]);
    }

    /// <summary>Gives up the values whose rest will not come, so that they delay no full copy and no rewrite.</summary>
    public void Tick()
    {
        if (_open.Count + _unreported.Count == 0 || node.IsLoading) return;
        for (int i = _open.Count - 1; i >= 0; i--)
        {
            ArrivingValue value = _open[i];
            // The source of a standby sends the rest or drops it, however long the link is down and whichever member leads then.
            if (node.IsStandby && value.Sender is null && value.Database < node.Databases.VisibleCount) continue;
            bool isSenderGone = value.Sender?.IsClosing ?? MayPropagate;
            if (isSenderGone || node.Now.Monotonic - value.HeardAt > node.Options.ReplTimeoutSeconds * 1000L) Drop(value);
        }

        if (MayPropagate) _unreported.ForEach(Report);
        if (MayPropagate || IsReplica) _unreported.Clear();
    }

    private void Report(ArrivingValue value)
    {
        Propagation propagation = serving.Services.Propagation;
        propagation.Also(value.Database, 3);
        propagation.Add("RESTORE-PART"u8);
        propagation.Add(value.Key);
        propagation.Add("DROP"u8);
        serving.Dispatcher.PropagatePending();
    }

    private Session? SenderOf(Session session) => IsRepeated(session) ? null : session;

    private static int IndexOf(List<ArrivingValue> values, int database, ReadOnlySpan<byte> key)
    {
        for (int i = 0; i < values.Count; i++)
            if (values[i].Database == database && key.SequenceEqual(values[i].Key)) return i;
        return -1;
    }
}
