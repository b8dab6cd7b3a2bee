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
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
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
    private Session? _session;
    private bool _hasRecord;
    private long _beganNs, _interruptedAtMs, _longestGapMs, _secondGapMs;

    public PartRunner(NodeState node, ServingModule serving, UserTable users, Scripts scripts, CallsModule calls)
    {
        (_node, _serving, _users, _scripts, _calls) = (node, serving, users, scripts, calls);
        serving.LongScripts.Interrupting += StopOverdueScript;
    }

    /// <summary>The client of the part that is running.</summary>
    public Caller? Running { get; private set; }

    /// <summary>The limit on the commands and on the replies of a transaction, of which a node has several copies at a time.</summary>
    public long RoomBytes => Math.Min(Reply.MaxResultBytes, _serving.Services.Propagation.AssuredBytes / 3);

    /// <summary>Counts the runs during which this node may have been replaced.</summary>
    public long LostRuns { get; private set; }

    /// <summary>The session in which a client's commands run. It has no user if this node lacks the client's.</summary>
    public Session SessionFor(Caller caller)
    {
        if (_session is null or { IsClosing: true }) _session = _serving.Sessions.AddInternal();
        _session.Flags = caller.NoTouch ? SessionFlags.NoTouch : SessionFlags.None;
        _session.User = caller.User is null ? null : _users.Find(caller.User);
        return _session;
    }

    /// <summary>The sessions that stand for a client on this node.</summary>
    public IEnumerable<Session> SessionsOf(Caller caller)
    {
        if (caller.Origin == _calls.Myself.Id && _serving.Sessions.Find(caller.ClientId) is { } own) yield return own;
        if (_calls.SessionOf(caller.Origin, caller.ClientId) is { } guest) yield return guest;
    }

    /// <summary>Why a call can be in no transaction on this node, or null.</summary>
    public string? WhyUnfit(PartCall call, out CommandRow row)
    {
        Arguments arguments = call.Arguments;
        row = _node.Commands.Find(arguments)!;
        if (row is null) return "ERR A shard does not know a command of the transaction";
        if (!row.Accepts(arguments.Count)) return ErrorReplies.WrongArity(row.FullName);
        if (call.Database >= _node.Databases.VisibleCount) return "ERR DB index is out of range";
        bool hasKeys = false;
        for (var keys = new CallKeys(row, arguments); keys.MoveNext(); hasKeys = true)
            if (keys.SlotBy(_node.KeySlots) != call.Slot) return "CROSSSLOT Keys in request don't hash to the same slot";
        bool isOnData = (row.Flags & (DataFlags.Uses | Flags.RunsScript)) != 0 && (row.Flags & (Flags.NoMulti | Flags.Protected)) == 0;
        // The commands of a migration wait, or leave something open in their session.
        return hasKeys && isOnData && !row.Has(Traits.MigratesKeys) && (row.Flags & Flags.Asking) == 0
            ? null
            : $"ERR Command '{row.FullName}' is not allowed in a transaction across hash slots";
    }

    /// <summary>The script that a call names by its SHA-1, or null.</summary>
    public ScriptId? ScriptNamedBy(PartCall call) => _node.Commands.Find(call.Arguments)?.Has(Traits.NamesScript) == true
        && call.Arguments.Count > 1 && ScriptId.TryParse(call.Arguments[1], out ScriptId id) ? id : null;

    public byte[] Run(Part part, UnixMs time, RecordChange? change)
    {
        if (part.Work.Length == 0 && change is null) return [];
        PartWork work = PartWork.Decode(part.Work)!;
        Session session = SessionFor(work.Caller);
        StepTime present = _node.Now, then = present with { WallUs = time.Value * 1000 };
        _node.SetClock(then);
        (Running, _hasRecord, _interruptedAtMs, _longestGapMs, _secondGapMs) = (work.Caller, change is not null, 0, 0, 0);
        _serving.Part.Begin(session, mayRunLong: part.Exclusive.Length > 0 && Array.Exists(work.Calls, RunsScript));
        _beganNs = _serving.Dispatcher.Clock.LastReading;
        if (change is { } record)
        {
            Propagate(record);
            _serving.Atomic.Writes();
        }

        Packer? result = new();
        Dictionary<ScriptId, byte[]>? sources = null;
        foreach (PartCall call in work.Calls)
        {
            if (work.Scripts.Length > 0) LoadScript(call, work, ref sources);
            Run(session, work.Caller, call, ref result);
        }

        _serving.Part.End();
        (Running, _hasRecord) = (null, false);
        // After a long script, the clock has the time of its end.
        if (_node.Now == then) _node.SetClock(present);
        if (session.IsClosing) LostRuns++;
        if (part.Writes) NotePosition(work.Caller);
        return result?.ToArray() ?? [];
    }

    public void Store(RecordChange change)
    {
        Propagate(change);
        _serving.Dispatcher.PropagatePending();
    }

    private bool RunsScript(PartCall call) => _node.Commands.Find(call.Arguments) is { } row && (row.Flags & Flags.RunsScript) != 0;

    // Right before its call, since other scripts of the part could evict it. One that fails to load gets NOSCRIPT.
    private void LoadScript(PartCall call, PartWork work, ref Dictionary<ScriptId, byte[]>? sources)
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

    private void Run(Session session, Caller caller, PartCall call, ref Packer? result)
    {
        if ((WhyUnfit(call, out CommandRow row) ?? WhySkipped(session, caller, row, call)) is { } error)
        {
            if (_serving.Atomic.StopReason is null)
                _node.Host.Log(LogLevel.Warning, $"A command of a transaction across shards cannot run: {error}");
            result?.Text($"-{error}\r\n");
            return;
        }

        if (result is null && !ShardPlan.Writes(row)) return;
        (session.Db, session.Resp3) = (_node.Databases[call.Database], caller.Resp3 && !call.IsResp2);
        long roomBytes = Math.Min(RoomBytes, caller.RoomBytes) - result?.Length ?? 0;
        OutputQueue reply = _serving.Part.Call(row, call.Arguments, call.Slot, roomBytes);
        if (result is null || reply.IsCut || reply.Length > roomBytes) result = null;
        else if (reply.FirstPart.Length < reply.Length) result.Bytes(reply.ToArray());
        else result.Bytes(reply.FirstPart);
    }

    // What an operator has taken away by force since the part was checked.
    private string? WhySkipped(Session session, Caller caller, CommandRow row, PartCall call) =>
        _serving.Atomic.StopReason is not null ? "ERR Command not executed: an earlier script of this transaction was killed"
        : _calls.OwnerOf(call.Slot) is { } owner && owner.ShardId != _calls.Myself.ShardId
            ? $"ERR Hash slot {call.Slot} has been given to another shard in the middle of the transaction"
        : (row.Flags & Flags.RunsScript) != 0 && session.User is null && caller.User is { } name
            ? $"NOPERM The user {name} of the script does not exist any more"
        : null;

    private void Propagate(RecordChange change)
    {
        Propagation propagation = _serving.Services.Propagation;
        propagation.Also(0, 4);
        propagation.Add("CLUSTER"u8);
        propagation.Add("SYNCTXN"u8);
        propagation.Add(change.Record is null ? "DELETE"u8 : "STORE"u8);
        propagation.Add(change.Record?.Encode() ?? change.Id.Write(new Packer()).ToArray());
        _serving.Services.Changes++;
    }

    // For WAIT and WAITAOF.
    private void NotePosition(Caller caller)
    {
        foreach (Session client in SessionsOf(caller))
            foreach (IPropagationSink sink in _serving.Sinks) sink.NotePosition(client);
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
