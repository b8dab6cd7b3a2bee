// Runs the commands of a part as EXEC would, for a client that is not here:
//
//   MULTI   CLUSTER SYNCTXN …   the writes of the commands   EXEC        one unit of the stream and the log
//
// The result has the reply of each call after its length. It is empty if the replies have found no room.
using System;
using System.Collections.Generic;
using Hexad.Access;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Structures;
using Hexad.TransactionRules;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.CrossShard;

internal sealed class PartRunner
{
    // An intent outlives its node, so a script in it that never ended would stop each successor too.
    private const int MaxScriptMs = 5_000;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly UserTable _users;
    private readonly Scripts _scripts;
    private readonly CallsModule _calls;
    private readonly SlowParts _slowParts;
    private Session? _session;
    private bool _hasRecord;
    private long _beganNs, _interruptedAtMs, _longestGapMs, _secondGapMs;

    public PartRunner(NodeState node, ServingModule serving, UserTable users, Scripts scripts, CallsModule calls)
    {
        (_node, _serving, _users, _scripts, _calls) = (node, serving, users, scripts, calls);
        _slowParts = new SlowParts(serving, calls);
        serving.LongScripts.Interrupting += StopOverdueScript;
    }

    /// <summary>The client of the part that is running.</summary>
    public Caller? Running { get; private set; }

    /// <summary>The locks of the part that is running, if it has an intent or a decision.</summary>
    public LockSet? RunningLocks { get; private set; }

    /// <summary>The limit on the commands and on the replies of a transaction, of which a node has several copies at a time.</summary>
    public long RoomBytes => Math.Min(Response.MaxResultBytes, _serving.Services.Propagation.AssuredBytes / 3);

    /// <summary>Counts the parts during which this node may have been replaced.</summary>
    public long InterruptedParts { get; private set; }

    /// <summary>The session in which a client's commands run. It has no user if this node lacks the client's.</summary>
    public Session SessionFor(Caller caller)
    {
        if (_session is null or { IsClosing: true }) _session = _serving.Sessions.AddInternal();
        _session.Flags = caller.NoTouch ? SessionFlags.NoTouch : SessionFlags.None;
        _session.User = caller.User is null ? null : _users.Find(caller.User);
        return _session;
    }

    /// <summary>Gives that session the settings of a call, if they differ from those of the call before it.</summary>
    public void Prepare(Session session, PartWork work, int index)
    {
        ref readonly TransactionCall call = ref work.Calls[index];
        if (call.InvertsNoTouch != (index > 0 && work.Calls[index - 1].InvertsNoTouch)) session.Flags ^= SessionFlags.NoTouch;
        if (call.User != (index > 0 ? work.Calls[index - 1].User : null))
            session.User = (call.User ?? work.Caller.User) is { } user ? _users.Resolve(user) : null;
    }

    /// <summary>The sessions of a client on this node.</summary>
    public (Session? Own, Session? Forwarded) SessionsOf(NodeId origin, long clientId) =>
        (origin == _calls.Myself.Id ? _serving.Sessions.Find(clientId) : null, _calls.SessionOf(origin, clientId));

    public static string NotAllowed(CommandRow row) => $"ERR Command '{row.FullName}' is not allowed in a transaction across hash slots";

    /// <summary>Why a call can be in no transaction on this node, or null.</summary>
    public string? WhyUnfit(in TransactionCall call, out CommandRow row)
    {
        Arguments arguments = call.Arguments;
        row = _node.Commands.Find(arguments)!;
        if (row is null) return "ERR A shard does not know a command of the transaction";
        if (!row.Accepts(arguments.Count)) return ErrorReplies.WrongArity(row.FullName);
        if (call.Database >= _node.Databases.VisibleCount) return "ERR DB index is out of range";
        bool isOnData = (row.Flags & (DataFlags.Uses | Flags.RunsScript)) != 0 && (row.Flags & (Flags.NoMulti | Flags.Protected)) == 0;
        bool hasSlots = call.Slot >= 0 || (MergedReply.Splits(row) && row.NamesAllKeys);
        // The commands of a migration wait, or leave something open in their session.
        return isOnData && hasSlots && !row.Has(Traits.MigratesKeys) && (row.Flags & Flags.Asking) == 0 ? null : NotAllowed(row);
    }

    /// <summary>The script that a call names by its SHA-1, or null.</summary>
    public ScriptId? ScriptNamedBy(TransactionCall call) => _node.Commands.Find(call.Arguments)?.Has(Traits.NamesScript) == true
        && call.Arguments.Count > 1 && ScriptId.TryParse(call.Arguments[1], out ScriptId id) ? id : null;

    public byte[] Run(Part part, UnixMs time, RecordChange? change)
    {
        if (part.Work.Bytes.IsEmpty && change is null) return [];
        PartWork work = PartWork.Of(part.Work)!;
        Session session = SessionFor(work.Caller);
        StepTime present = _node.Now, then = present with { WallUs = time.Value * 1000 };
        _node.SetClock(then);
        (Running, _hasRecord, _interruptedAtMs, _longestGapMs, _secondGapMs) = (work.Caller, change is not null, 0, 0, 0);
        _serving.Part.Begin(session, mayRunLong: part.Locks.HasExclusive && RunsScript(work));
        _beganNs = _serving.Dispatcher.Clock.LastReading;
        if (change is { } record)
        {
            RunningLocks = part.Locks;
            _serving.ChangeLog?.LabelPart(record.Stamps.OfIntent, record.Stamps.OfDecision);
            Propagate(record);
            _serving.Atomic.Writes();
        }

        long firstSlowId = _serving.Observer.SlowLog.NextId;
        FieldWriter? result = RunCalls(session, work, mayLackSlots: part.Writes && part.Locks.HasSlot(IsLost));
        _serving.Part.End();
        (Running, RunningLocks, _hasRecord) = (null, null, false);
        // After a long script, the clock has the time of its end.
        if (_node.Now == then) _node.SetClock(present);
        if (session.IsClosing) InterruptedParts++;
        if (_serving.Observer.SlowLog.NextId != firstSlowId) _slowParts.NameClient(work.Caller, firstSlowId);
        if (part.Writes) NotePosition(work.Caller);
        return result?.ToArray() ?? [];
    }

    public void Store(RecordChange change)
    {
        Propagate(change);
        _serving.Dispatcher.PropagatePending();
    }

    /// <summary>Whether a slot belongs to another shard. If a record names it, only force can have done that.</summary>
    public bool IsLost(int slot) => _calls.OwnerOf(slot) is { IsMyself: false } owner && owner.ShardId != _calls.Myself.ShardId;

    private bool RunsScript(PartWork work)
    {
        for (int i = 0; i < work.Calls.Length; i++)
            if (work.RowOf(_node.Commands, i) is { } row && (row.Flags & Flags.RunsScript) != 0) return true;
        return false;
    }

    // Returns the replies, or null if they have found no room.
    private FieldWriter? RunCalls(Session session, PartWork work, bool mayLackSlots)
    {
        FieldWriter? result = new();
        Dictionary<ScriptId, byte[]>? sources = null;
        Span<KeyHash> keys = stackalloc KeyHash[BlockFetch.MaxCount];
        for (int i = 0; i < work.Calls.Length; i++)
        {
            ref readonly TransactionCall call = ref work.Calls[i];
            if (i % keys.Length == 0) Prefetch(work, i, keys);
            if (work.Scripts.Length > 0) LoadScript(call, work, ref sources);
            Prepare(session, work, i);
            CommandRow row = work.Rows?[i]!;
            if (((row is null ? WhyUnfit(call, out row) : null) ?? WhySkipped(session, work.Caller, row, call, mayLackSlots)) is { } error)
            {
                if (_serving.Atomic.StopReason is null)
                    _node.Host.Log(LogLevel.Warning, $"A command of a transaction across shards cannot run: {error}");
                result?.Text($"-{error}\r\n");
                continue;
            }

            if (result is null && !row.MayWrite) continue;
            (session.Db, session.Resp3) = (_node.Databases[call.Database], work.Caller.Resp3 && !call.IsResp2);
            long roomBytes = Math.Min(RoomBytes, work.Caller.RoomBytes) - result?.Length ?? 0;
            bool isRepeated = i + 1 < work.Calls.Length && work.Rows?[i + 1] == row;
            OutputQueue reply = call.ReturnsMessages
                ? _serving.Part.CallAndReturnMessages(row, call.Arguments, call.Slot, roomBytes)
                : _serving.Part.Call(row, call.Arguments, call.Slot, keys[i % keys.Length], isRepeated, roomBytes);
            if (result is null || reply.IsCut || reply.Length > roomBytes) result = null;
            else if (reply.FirstPart.Length < reply.Length) result.Bytes(reply.ToArray());
            else result.Bytes(reply.FirstPart);
        }

        return result;
    }

    // Hashes the first keys of the next calls, and fetches their entries together. A call with many keys does that itself.
    private void Prefetch(PartWork work, int from, Span<KeyHash> keys)
    {
        keys.Clear();
        if (work.Rows is not { Length: > 1 } rows) return;
        Database database = _node.Databases[work.Calls[from].Database];
        for (int i = from; i < Math.Min(from + keys.Length, rows.Length); i++)
        {
            Arguments call = work.Calls[i].Arguments;
            if (rows[i].FirstKey is > 0 and int at && at < call.Count) keys[i - from] = database.HashOf(call[at]);
        }

        database.Fetch(keys);
    }

    // Right before its call, since other scripts of the part could evict it. One that fails to load gets NOSCRIPT.
    private void LoadScript(TransactionCall call, PartWork work, ref Dictionary<ScriptId, byte[]>? sources)
    {
        if (ScriptNamedBy(call) is not { } id || _scripts.Cache.Find(id) is not null) return;
        if (sources is null)
        {
            sources = [];
            foreach (byte[] each in work.Scripts) sources[ScriptId.Of(each)] = each;
        }

        if (sources.TryGetValue(id, out byte[]? source) && _scripts.Load(source, isLoaded: false, out _) is { } error)
            _node.Host.Log(LogLevel.Warning, $"A script of a transaction across shards cannot be loaded: {error}");
    }

    // What an operator has taken away by force since the part was checked.
    private string? WhySkipped(Session session, Caller caller, CommandRow row, in TransactionCall call, bool mayLackSlots) =>
        _serving.Atomic.StopReason is not null ? "ERR Command not executed: an earlier script of this transaction was killed"
        : mayLackSlots && LostSlotOf(row, call.Arguments) is { } slot
            ? $"ERR Hash slot {slot} has been given to another shard in the middle of the transaction"
        : (row.Flags & Flags.RunsScript) != 0 && session.User is null && caller.UserOf(call) is { } name
            ? $"NOPERM The user {name} of the script does not exist any more"
        : null;

    private int? LostSlotOf(CommandRow row, in Arguments call)
    {
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
            if (keys.SlotBy(_node.KeySlots) is var slot && IsLost(slot)) return slot;
        return null;
    }

    private void Propagate(RecordChange change)
    {
        Propagation propagation = _serving.Services.Propagation;
        propagation.Also(0, 4);
        propagation.Add("CLUSTER"u8);
        propagation.Add("SYNCTXN"u8);
        propagation.Add(change.Record is null ? "DELETE"u8 : "STORE"u8);
        propagation.Add((change.Record?.Write() ?? change.Id.Write(new FieldWriter())).ToPieces());
        _serving.Services.Changes++;
    }

    // For WAIT and WAITAOF.
    private void NotePosition(Caller caller)
    {
        for (int i = -1; i < (caller.FurtherClientIds?.Length ?? 0); i++)
        {
            (Session? own, Session? forwarded) = SessionsOf(caller.Origin, i < 0 ? caller.ClientId : caller.FurtherClientIds![i]);
            foreach (IPropagationSink sink in _serving.Sinks)
            {
                if (own is not null) sink.NotePosition(own);
                if (forwarded is not null) sink.NotePosition(forwarded);
            }
        }
    }

    // Before a replica would take over, and run the same intent. The process may have stood still once, so the longest step counts only
    // as much as the second longest.
    private void StopOverdueScript()
    {
        if (!_hasRecord) return;
        long elapsedMs = (_node.Host.Ticks() - _beganNs) / 1_000_000, gapMs = elapsedMs - _interruptedAtMs;
        _secondGapMs = Math.Max(_secondGapMs, Math.Min(_longestGapMs, gapMs));
        (_longestGapMs, _interruptedAtMs) = (Math.Max(_longestGapMs, gapMs), elapsedMs);
        int takeOverMs = _node.Options.ClusterDurableScriptTimeoutMs;
        int limitMs = takeOverMs == 0 ? MaxScriptMs : Math.Min(MaxScriptMs, takeOverMs / 2);
        if (elapsedMs - _longestGapMs + _secondGapMs > limitMs)
            _scripts.Running?.EndWith($"Script killed: the scripts of a transaction across shards may run for {limitMs} ms on each shard");
    }
}
