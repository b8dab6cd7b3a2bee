// MIGRATE moves keys to another server without stopping this one.
//
//   MIGRATE ─▶ keys held ─▶ connection (cached, or new) ─▶ AUTH, SELECT, a RESTORE for each key ─▶ replies ─▶ keys deleted, client answered
//
// Redis serves nobody while it waits for the target. Here only those wait who would change a key that is on its way: its value must
// stay as it was sent until the target has confirmed it. Reads are served. A held request stays the next one of its session.
// Keys leave as fast as the target takes them, and a large value step by step (LeavingValue).
using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Storage;
using Hexad.Wire.Bus;
using Hexad.Wire.Resp;

namespace Hexad.Migration;

/// <summary>The keys that are on their way to other servers, and the connections that carry them.</summary>
public sealed class KeyMigrations(NodeState node, ServingModule serving, StorageModule storage) : IModule
{
    private const int MaxIdleConnections = 64;
    private const int IdleMs = 10_000;

    private readonly List<MigrationConnection> _idle = [];
    private readonly List<KeyMigration> _running = [];
    private readonly HashSet<byte[]> _held = new(KeyComparer.Instance);
    private List<Session> _waiting = [];

    /// <summary>Which values MIGRATE and slot migrations send in parts. Tests make these small.</summary>
    public PartSizes PartSizes { get; set; } = new();

    /// <summary>Lines of INFO stats.</summary>
    public void AddInfo(InfoText text) => text.Line("migrate_cached_sockets", _idle.Count + _running.Count);

    /// <inheritdoc/>
    public MonotonicMs NextWake
    {
        get
        {
            MonotonicMs next = storage.ArrivingValues.NextWake;
            foreach (MigrationConnection connection in _idle)
                if (connection.IdleSince + IdleMs < next) next = connection.IdleSince + IdleMs;
            foreach (KeyMigration migration in _running)
                if (migration.NextWake < next) next = migration.NextWake;
            return next;
        }
    }

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <inheritdoc/>
    public void Tick()
    {
        storage.ArrivingValues.Tick();
        for (int i = _running.Count - 1; i >= 0; i--) _running[i].Tick();
        for (int i = _idle.Count - 1; i >= 0; i--)
            if (_idle[i].IdleSince + IdleMs <= node.Now.Monotonic) _idle[i].Close();
    }

    /// <summary>Starts to move keys that exist; the session is answered when the target has replied.</summary>
    public void Begin(Session session, MigrateRequest request, Database database, KeyFamilies keys)
    {
        session.Wait();
        foreach (byte[] key in keys.Held) _held.Add(key);
        node.Set(NodeConditions.MovingKeys, true);
        var migration = new KeyMigration(node, serving, storage, this, session, request, database, keys);
        _running.Add(migration);
        migration.Start(Connect(request, mayReuse: true));
    }

    /// <summary>Ends the migrations that are in the middle of a large value.</summary>
    public void FailLargeValues(string reason)
    {
        for (int i = _running.Count - 1; i >= 0; i--) _running[i].FailLargeValue($"ERR The migration has ended: {reason}");
    }

    /// <summary>A connection to the target: an idle one, or a new one.</summary>
    public MigrationConnection Connect(MigrateRequest request, bool mayReuse)
    {
        int index = mayReuse ? _idle.FindIndex(c => c.Host == request.Host && c.Port == request.Port) : -1;
        if (index < 0) return new MigrationConnection(node, serving, this, request);
        MigrationConnection connection = _idle[index];
        _idle.RemoveAt(index);
        return connection;
    }

    /// <summary>A migration needs its connection no longer: it can serve the next.</summary>
    public void Release(MigrationConnection connection)
    {
        connection.Rest();
        if (_idle.Count < MaxIdleConnections) _idle.Add(connection);
        else connection.Close();
    }

    /// <summary>A migration has ended: whoever waited for its keys goes on.</summary>
    public void Ended(KeyMigration migration)
    {
        _running.Remove(migration);
        foreach (byte[] key in migration.Keys) _held.Remove(key);
        if (_running.Count == 0) node.Set(NodeConditions.MovingKeys, false);
        List<Session> waiting = _waiting;
        _waiting = [];
        foreach (Session session in waiting) session.EndWait();
    }

    /// <summary>An idle connection is gone.</summary>
    public void Forget(MigrationConnection connection) => _idle.Remove(connection);

    /// <summary>
    /// Whether this call has to wait, since it may change a key that is on its way; if so, the session is remembered and stopped.
    /// </summary>
    public bool Holds(Session session, CommandRow row, in Arguments call, Flags effective)
    {
        if (_running.Count == 0 || !session.IsClient || serving.Dispatcher.Depth > 0) return false;
        if ((effective & (Flags.Write | Flags.MayReplicate)) == 0 || !Touches(session, row, call)) return false;
        session.Wait();
        _waiting.Add(session);
        return true;
    }

    /// <summary>Whether a key of a slot is on its way.</summary>
    public bool MovesKeysOf(int slot)
    {
        foreach (byte[] key in _held)
            if (node.KeySlots.Of(key).Value == slot) return true;
        return false;
    }

    /// <summary>Why these slots cannot be given away now, or null. The new owner would keep a key that has left.</summary>
    public string? WhyStays(SlotSet slots)
    {
        foreach (byte[] key in _held)
        {
            int slot = node.KeySlots.Of(key).Value;
            if (slots.Has(slot)) return $"MIGRATE still waits for its target with a key of slot {slot}";
        }

        return null;
    }

    private bool Touches(Session session, CommandRow row, in Arguments call)
    {
        if (!serving.Transactions.IsExec(row) || session.Transaction is not { } transaction) return Touches(row, call);
        foreach ((CommandRow queued, SavedCall saved) in transaction.Calls)
            if (Touches(queued, saved.Words)) return true;
        return false;
    }

    // A script, and a write that names no key (FLUSHALL, SWAPDB), may touch any.
    private bool Touches(CommandRow row, in Arguments call)
    {
        if ((row.Flags & (Flags.Write | Flags.MayReplicate)) == 0) return false;
        if (row.Group == Group.Scripting) return true;
        bool isWrite = (row.Flags & Flags.Write) != 0;
        bool any = false;
        var keys = new CallKeys(row, call);
        HashSet<byte[]>.AlternateLookup<ReadOnlySpan<byte>> held = _held.GetAlternateLookup<ReadOnlySpan<byte>>();
        while (keys.MoveNext())
        {
            any = true;
            if (held.Contains(call[keys.Position])) return true;
        }

        return isWrite && !any;
    }

    internal sealed class KeyComparer : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
    {
        public static readonly KeyComparer Instance = new();

        public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

        public int GetHashCode([DisallowNull] byte[] obj) => GetHashCode(obj.AsSpan());

        public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

        public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();

        // Seeded anew in each process, so that clients cannot make keys collide.
        public int GetHashCode(ReadOnlySpan<byte> alternate)
        {
            var hash = default(HashCode);
            hash.AddBytes(alternate);
            return hash.ToHashCode();
        }
    }
}
