using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Lua;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>
/// One run of a script or function: who has called it, what it may do, and its calls of commands. What these want repeated elsewhere
/// is collected and leaves as one unit when the script has ended, as after EXEC.
///
/// The state of the node does not change for a script, and one that has written is not stopped by the memory limit: half would be worse.
/// </summary>
public class ScriptRun(
    NodeState node, ServingModule serving, Permissions permissions, Scripts scripts, Sandbox sandbox, Session caller, Session session,
    ScriptRun.Request request)
    : ILongCall
{
    /// <summary>What is to run: the SHA-1 of a script or the name of a function, its flags, and whether it must not write.</summary>
    public readonly record struct Request(string Name, ScriptFlags Flags, bool IsFunction, bool IsReadOnly)
    {
        /// <summary>Whether its source proves that. It is looked at only for clients of primary-port.</summary>
        public bool UsesOnlyDeclaredKeys { get; init; }
    }

    private const long MaxCommandBytes = 1L << 30;
    private const int MaxHeldBytes = 1 << 20;
    private const string BeyondSlot = "CROSSSLOT On primary-port, a script may use only keys of one slot after a write or a message, or "
        + "in MULTI. Pass all its keys in KEYS, or give them one hash tag";

    private readonly bool _isObeyed = (caller.Flags & (SessionFlags.Primary | SessionFlags.Internal)) != 0;
    private readonly bool _isShortOfMemory = (node.Conditions & (uint)NodeConditions.MemoryLimited) != 0 && serving.Eviction.HasFailed;
    private int _slot = -1;
    private bool _hasUsedSlot;

    private ShardingForecast? _forecast;

    // What its first call with keys has named, unless it runs in the slot of its declared keys.
    private byte[][]? _firstKeys;

    // The calls of PUBLISH of a script that has no slot yet. They run at its end, so that it can still start again.
    private List<(CommandRow Row, SavedCall Call)>? _heldMessages;
    private long _heldBytes;

    /// <summary>The SHA-1 of the script, or the name of the function.</summary>
    public string Name => request.Name;

    public bool IsFunction => request.IsFunction;

    /// <summary>What it runs in.</summary>
    public Sandbox Sandbox => sandbox;

    /// <summary>Who has called it.</summary>
    public Session Caller => caller;

    /// <summary>Why it must end at once; null while it may go on.</summary>
    public string? StopReason { get => serving.Atomic.StopReason ?? field; protected set; }

    /// <summary>What its commands run in: the database and protocol that the script has chosen.</summary>
    public Session Session => session;

    /// <summary>Where its commands are repeated (<c>redis.set_repl</c>).</summary>
    public PropagationTarget Target { get; protected set; } = PropagationTarget.Both;

    /// <summary>Whether it has called a command that may change data.</summary>
    public bool HasWritten { get; private set; }

    /// <summary>Why it has ended without a reply, to start again; otherwise null.</summary>
    public ScriptRestart? Restart { get; private set; }

    /// <summary>Whether it can still start again: its caller can wait, and it has neither written nor published.</summary>
    internal bool MayRestart { get; set; }

    /// <summary>Whether it starts again to wait for a lock: not in MULTI, nor if it may change variables of its library.</summary>
    internal bool MayWait { get; init; }

    internal ScriptPlacement Placement { get; init; }

    internal SlotVerdict Verdict { get; set; }

    /// <summary>Whether it could write, and then need another slot.</summary>
    internal bool MayFailHalfway => !request.IsReadOnly && (!request.UsesOnlyDeclaredKeys || Placement.Slot is not null);

    /// <summary>Set if no dry run has shown that it stays in its slot.</summary>
    internal ScriptUndo? Undo { get; set; }

    /// <summary>The error with which it has ended, if its writes have been undone.</summary>
    internal string? UndoneBy { get; private set; }

    /// <summary>What math.random has given its dry run, if copies are to repeat that.</summary>
    internal double[] RandomNumbers { get; set; } = [];

    /// <inheritdoc cref="ITransactionLocks.RestartBeforeEffect"/>
    internal ScriptRestart? RestartBeforeEffect { get; init; }

    /// <summary>The keys that the caller has declared, and its other arguments, as the script has them.</summary>
    public required (Table Keys, Table Others) Arguments { get; init; }

    /// <summary>The slot of the declared keys; -1: that of the first key that the script uses.</summary>
    public int Slot { init => _slot = value; }

    /// <summary>Its first declared key, if it runs in the slot of that. The script can change its own table of keys.</summary>
    internal LuaString? HomeKey { get; init; }

    /// <summary>If it has got an error for keys of another slot, which it may have caught: these, after keys of its own slot.</summary>
    internal byte[][]? KeysOfMiss { get; private protected set; }

    /// <summary>Where its commands run, and the queue for their replies.</summary>
    protected virtual (ServingModule Serving, OutputQueue Output) Data => (serving, scripts.Output);

    /// <summary>Whether its refused commands appear in the statistics and in ACL LOG.</summary>
    private protected virtual bool ReportsRefusals => true;

    private bool MayFindSlot => _slot < 0 && MayRestart && Placement.MayRedirect;

    /// <summary>On a single shard: lets a forecast follow its calls.</summary>
    internal void Begin(ShardingForecast forecast, in Arguments call) =>
        (_forecast = forecast).Begin(this, call, _slot, allowsCluster: (request.Flags & ScriptFlags.NoCluster) == 0);

    /// <summary>Publishes the messages that it has held back, or drops them if it starts again.</summary>
    internal void ReleaseMessages()
    {
        if (_heldMessages is not { } held) return;
        _heldMessages = null;
        foreach ((CommandRow row, SavedCall call) in held)
        {
            if (Restart is null) Dispatch(row, call.Words);
            call.Dispose();
        }

        Data.Output.Clear();
    }

    /// <summary><c>redis.call</c> and <c>redis.pcall</c>.</summary>
    public virtual int Call(Call call, bool raisesErrors)
    {
        if (serving.LongScripts.IsDue) call.State.RunInterrupt();
        CommandBuffer buffer = scripts.Buffer;
        if (FaultOf(call, buffer) is { } fault) return Fail(call, fault, raisesErrors, isCounted: false);
        ReadOnlySpan<byte> reply = Execute(buffer.Arguments);
        bool isError = reply[0] == (byte)'-';
        Value result = new ReplyToLua(call.State, sandbox.Fields, reply).Read();
        OutputQueue output = Data.Output;
        output.Consume(output.Length);
        if (serving.LongScripts.IsDue) call.State.RunInterrupt();
        return isError && raisesErrors ? call.Raise(result) : call.Return(result);
    }

    /// <summary><c>redis.log</c>.</summary>
    public virtual void Log(LogLevel level, string text) => node.Host.Log(level, text);

    /// <summary><c>redis.set_repl</c>. A durable shard ignores it, since an error would leave half a script.</summary>
    public virtual void RestrictPropagation(PropagationTarget target) => Target = node.IsDurableMember ? PropagationTarget.Both : target;

    /// <summary>Whether <c>redis.breakpoint</c> has an effect: a debugger stops at the next line.</summary>
    public virtual bool Break() => false;

    /// <summary><c>redis.debug</c>: shows values to the user of a debugger.</summary>
    public virtual void Show(ReadOnlySpan<Value> values) { }

    /// <summary>Whether the script does again what it has done before, so that its messages are in the log already.</summary>
    public virtual bool IsRepeating => false;

    /// <summary>Runs a command, or refuses it. Returns the reply as a client would get it, valid until the next call.</summary>
    protected virtual ReadOnlySpan<byte> Execute(in Arguments arguments)
    {
        CommandRow? row = serving.Dispatcher.Names.Find(arguments);
        if (Refusal(row, arguments) is { } refusal)
        {
            if (UndoneBy is not null) return UndoAndEnd();
            if (ReportsRefusals) serving.Dispatcher.CountRefused(row, refusal);
            return Encoding.Latin1.GetBytes($"-{refusal}\r\n");
        }

        if (!HasEffect(row!)) return Dispatch(row!, arguments);
        if (LacksKeys(row!, arguments))
        {
            ReadOnlySpan<byte> reply = Dispatch(row!, arguments);
            if (!reply.StartsWith("-"u8)) (MayRestart, HasWritten) = (false, true);
            return reply;
        }

        if (TryHoldMessage(row!, arguments))
            return Encoding.Latin1.GetBytes($":{serving.Messages.CountOnAllNodes(arguments[1], isSharded: false)}\r\n");
        MayRestart = false;
        ReleaseMessages();
        ReadOnlySpan<byte> result = Dispatch(row!, arguments);
        Undo?.NoteReply(result);
        return result;
    }

    // It does not return: the interrupt raises an error that pcall cannot catch.
    private ReadOnlySpan<byte> UndoAndEnd()
    {
        (Target, StopReason) = (PropagationTarget.Both, UndoneBy);
        foreach (RestoringCall undo in Undo!.Calls)
        {
            session.Db = node.Databases[undo.Database];
            ReadOnlySpan<byte> reply = Dispatch(node.Commands.Find(undo.Words)!, undo.Words);
            if (reply[0] == (byte)'-')
                UndoneBy = $"ERR A write of the script could not be undone: {Encoding.Latin1.GetString(reply[1..^2])}";
        }

        Data.Output.Clear();
        sandbox.State.RunInterrupt();
        return [];
    }

    /// <summary>Runs a command that has passed all checks.</summary>
    protected virtual ReadOnlySpan<byte> Dispatch(CommandRow row, in Arguments call)
    {
        OutputQueue output = Data.Output;
        if (!output.IsEmpty) output.Clear();
        Propagation propagation = Data.Serving.Services.Propagation;
        int before = propagation.Count;
        if (row.Has(Traits.NamesChannel)) serving.Atomic.Publishes();
        Data.Serving.Dispatcher.CallForScript(session, row, call, output);
        if ((Target & PropagationTarget.Replicas) == 0 && propagation.Count > before) Data.Serving.State.HasLocalWrites = true;
        if (Target != PropagationTarget.Both) propagation.Restrict(before, Target);
        if (output.IsCut) return "-ERR the reply is too long for a script\r\n"u8;
        ReadOnlySpan<byte> reply = output.FirstPart;
        return reply.Length < output.Length ? output.ToArray() : reply;
    }

    /// <summary><c>redis.acl_check_cmd</c>: whether the caller's user may run a command.</summary>
    public int MayCall(Call call)
    {
        CommandBuffer buffer = scripts.Buffer;
        if (FaultOf(call, buffer) is { } fault) return Fail(call, fault, raises: true, isCounted: false);
        if (serving.Dispatcher.Names.Find(buffer.Arguments) is not { } row)
            return Fail(call, "ERR Invalid command passed to redis.acl_check_cmd()", raises: true, isCounted: false);
        return call.Return(permissions.Check(session.User, row, buffer.Arguments, session.Db.Index, out _) == Denial.None);
    }

    /// <summary>Replies with the command that runs this function, for FUNCTION STATS.</summary>
    public void WriteCommand(ReplyWriter reply)
    {
        (Table keys, Table others) = Arguments;
        reply.Array(3 + keys.Length + others.Length);
        reply.Bulk(request.IsReadOnly ? "fcall_ro"u8 : "fcall"u8);
        reply.Bulk(Name);
        reply.BulkInteger(keys.Length);
        for (int i = 1; i <= keys.Length; i++) reply.Bulk(sandbox.State.ToText(keys[i]).Span);
        for (int i = 1; i <= others.Length; i++) reply.Bulk(sandbox.State.ToText(others[i]).Span);
    }

    /// <summary>SCRIPT KILL and FUNCTION KILL: ends the script, unless it has written something. Returns the error if it goes on.</summary>
    public string? Kill(bool isFunction)
    {
        if (_isObeyed)
            return "UNKILLABLE The busy script was sent by a master instance in the context of replication and cannot be killed.";
        // As Redis: for its transaction, a killed script is a command that has failed without an effect. All others run.
        if (HasWritten)
        {
            return "UNKILLABLE Sorry the script already executed write commands against the dataset. You can either wait the script " +
                "termination " +
                "or kill the server in a hard way using the SHUTDOWN NOSAVE command.";
        }

        if (isFunction != IsFunction) return serving.LongScripts.BusyError;
        EndWith("Script killed by user with SCRIPT KILL...");
        return null;
    }

    /// <summary>Ends the script with an error. What it has written stays, as after any error.</summary>
    public void EndWith(string reason) => (StopReason, Restart) = (reason, null);

    // Fills the buffer with the arguments of a call; returns the error if they are no command.
    private static string? FaultOf(Call call, CommandBuffer buffer)
    {
        if (call.Count == 0) return "ERR Please specify at least one argument for this redis lib call";
        long limit = Math.Min(call.State.MemoryLimit, MaxCommandBytes);
        if (CommandBuffer.BytesOf(call.Arguments) > limit)
            return $"ERR The arguments of the command are longer than {limit} bytes (see script-memory-limit)";
        return buffer.TryFill(call.Arguments) ? null : "ERR Lua redis lib command arguments must be strings or integers";
    }

    private int Fail(Call call, string text, bool raises, bool isCounted)
    {
        Table error = ServerLibrary.NewError(call.State, sandbox.Fields, text, isCounted);
        return raises ? call.Raise(error) : call.Return(error);
    }

    private string? Refusal(CommandRow? row, in Arguments call)
    {
        if (row is null) return "ERR Unknown Redis command called from script";
        if (!row.Accepts(call.Count)) return "ERR Wrong number of args calling Redis command from script";
        if ((row.Flags & Flags.NoScript) != 0 && !scripts.AllowsEveryCommand)
            return "ERR This Redis command is not allowed from script";
        if (session.User is { } user && DenialOf(row, call) is not Denial.None and var denial)
            return "ERR ACL failure in script: " + Denials.TextOf(denial, user, row);
        if (request.IsReadOnly && (row.Flags & (Flags.Write | Flags.MayReplicate)) != 0)
            return "ERR Write commands are not allowed from read-only scripts.";
        if (Admit(row, call) is { } refusal) return refusal;
        HasWritten |= (row.Flags & Flags.Write) != 0 && !LacksKeys(row, call);
        return null;
    }

    private Denial DenialOf(CommandRow row, in Arguments call) => ReportsRefusals
        ? permissions.Check(session, row, call, CallOrigin.Lua, out _)
        : permissions.Check(session.User, row, call, session.Db.Index, out _);

    // A write whose keys cannot be found, as with a wrong numkeys, fails. It must not keep a script without a slot from starting again.
    private bool LacksKeys(CommandRow row, in Arguments call) =>
        MayFindSlot && ScriptRestart.IsPossibleFor(caller) && row.Keys.Length > 0 && !new CallKeys(row, call).MoveNext();

    private bool TryHoldMessage(CommandRow row, in Arguments call)
    {
        const int OverheadBytes = 64;
        if (!MayFindSlot || !row.Has(Traits.NamesChannel)) return false;
        long bytes = (long)OverheadBytes + call[1].Length + call[2].Length;
        if ((_heldBytes += bytes) > MaxHeldBytes) return false;
        (_heldMessages ??= []).Add((row, new SavedCall(call, (int)bytes)));
        return true;
    }

    /// <summary>The checks that depend on the node and its data. Returns the error, or null if the command runs next.</summary>
    protected virtual string? Admit(CommandRow row, in Arguments call)
    {
        if (Holds(NodeConditions.Stale) && (row.Flags & Flags.Stale) == 0) return "ERR Can not execute the command on a stale replica";
        if (!_isObeyed && (ByNode(row, call) ?? ByHolds(row) ?? ByLocks(row, call)) is { } refusal) return refusal;
        if ((row.Flags & (Flags.Write | Flags.MayReplicate)) != 0 && BySize(call) is { } excess) return excess;
        if ((row.Flags & Flags.Write) == 0) return null;
        if (_isObeyed && serving.ScriptScreen?.Refuse(session.Db, row, call) is { } difference) return difference;
        if (Undo?.TrySave(row, call, session.Db.Index) == false) return UndoneBy = Ending(ScriptUndo.TooLarge);
        if (Data.Serving == serving) serving.Atomic.Writes();
        return null;
    }

    // The writes of a script are propagated together, from one buffer.
    private string? BySize(in Arguments call)
    {
        const int HeaderBytes = 16;
        long callBytes = 0;
        for (int i = 0; i < call.Count; i++) callBytes += call[i].Length + HeaderBytes;
        long bytes = serving.Services.Propagation.Bytes.Length + callBytes;
        if (bytes <= serving.Services.Propagation.AssuredBytes) return null;

        // The call is in a buffer, and may become data. Without a sink, nothing is copied.
        long limitBytes = _isObeyed || !serving.Services.IsPropagating ? Propagation.HighestLimitBytes
            : serving.Services.PropagationLimit(heldBytes: sandbox.State.MemoryUsed + 2 * callBytes);
        return bytes <= limitBytes ? null : $"ERR The writes of one script may have at most {limitBytes} bytes";
    }

    // The steps of a debugger run between other calls, and cannot wait like those.
    private string? ByHolds(CommandRow row) =>
        serving.Dispatcher.Depth == 0 && Data.Serving == serving && (row.Flags & Flags.Write) != 0
        && Holds(NodeConditions.Paused | NodeConditions.MovingKeys)
            ? "TRYAGAIN A debugged script cannot write while clients are paused or keys are migrated" : null;

    private protected static bool HasEffect(CommandRow row) => (row.Flags & (Flags.Write | Flags.MayReplicate)) != 0;

    // A script in a part of a transaction has the lock of its slot.
    private string? ByLocks(CommandRow row, in Arguments call)
    {
        if (serving.Locks is not { } locks || serving.Part.Session is not null) return null;
        if ((locks.RestartAt(caller, session, row, call) ?? (HasEffect(row) ? RestartBeforeEffect : null)) is not { } restart) return null;
        if (MayRestart && restart == RestartBeforeEffect && Placement.AvoidsLocks) Redirect(RedirectKind.AroundLock, _slot, row, call);
        if (MayRestart && MayWait) StartAgain(restart);
        return Ending("TRYAGAIN Script attempted to access a key that it has not declared, and that a transaction has locked");
    }

    private void Redirect(RedirectKind kind, int slot, CommandRow row, in Arguments call) =>
        StartAgain(new RedirectedRestart(caller, node.Now.Monotonic, new ScriptRedirect(kind, slot, ScriptSlots.KeysOf(row, call))));

    // It does not return: the interrupt raises an error that pcall cannot catch.
    private void StartAgain(ScriptRestart restart)
    {
        Invariant.That(MayRestart && !HasWritten);
        (StopReason, Restart) = ("The script starts again", restart);
        sandbox.State.RunInterrupt();
    }

    // Keys that the caller has not declared may be elsewhere, or in another slot than the others.
    private string? ByNode(CommandRow row, in Arguments call)
    {
        if ((caller.Port is not null || caller.IsForwarded) && BySlot(row, call) is { } beyond) return beyond;
        if (MayUndo && ErrorEverywhere(_slot, row, call, node.KeySlots) is { } error) return Ending(error);
        _forecast?.Take(this, row, call);
        if (!_hasUsedSlot && ScriptSlots.UsesKeys(row))
        {
            _hasUsedSlot = true;
            if (Placement.Slot is not null) _firstKeys = FirstKeysOf(row, call);
        }

        bool isShortOfMemory = _isShortOfMemory && !HasWritten && (request.Flags & ScriptFlags.AllowOom) == 0;
        if (serving.Dispatcher.RefusalInScript(session, row, call, isShortOfMemory, out int slot) is { } refusal)
        {
            if (node.KeySlots.ClosedFor is not null && MayRestart && Placement.MayRedirect) RedirectIfClosed(FirstKeysOf(row, call));
            if (caller != serving.Part.Session) return refusal;
            NoteIfCopiesWouldHelp(row, call);
            return MayUndo && ScriptSlots.Leaves(_slot, row, call, node.KeySlots) ? Ending(refusal) : refusal;
        }

        if (slot >= 0) serving.SlotUse.Use(slot);
        if (slot < 0 || (request.Flags & (ScriptFlags.Undeclared | ScriptFlags.AllowCrossSlotKeys)) != 0) return null;
        if (_slot < 0) _slot = slot;
        return _slot == slot ? null : "ERR Script attempted to access keys that do not hash to the same slot";
    }

    // The client's node waits for a closed key when it is to copy it.
    private void RedirectIfClosed(byte[][] keys)
    {
        if (Array.Find(keys, key => node.KeySlots.IsClosed(key)) is not { } closed) return;
        StartAgain(new RedirectedRestart(caller, node.Now.Monotonic, new ScriptRedirect(RedirectKind.ToCopies, 0, [closed])));
    }

    // Also if this node has the other slot: the script must not work only until the next reshard.
    private string? BySlot(CommandRow row, in Arguments call)
    {
        if (!ScriptSlots.Leaves(_slot, row, call, node.KeySlots))
        {
            if (MayRestart && Verdict == SlotVerdict.TriesCopies && HasEffect(row)) TryCopies(row, call);
            return null;
        }

        if (MayRestart && Placement.MayRedirect)
        {
            bool mayChangeSlot = !_hasUsedSlot && ScriptRestart.IsPossibleFor(caller);
            if (mayChangeSlot && ScriptSlots.CommonSlot(null, row, call, node.KeySlots) is >= 0 and int slot)
                Redirect(RedirectKind.ToSlot, slot, row, call);
            else if (row.Keys.Length > 0) Redirect(RedirectKind.ToCopies, 0, row, call);
        }

        NoteIfCopiesWouldHelp(row, call);
        return Ending(row.Keys.Length > 0 ? BeyondSlot : OnAllKeys(row), Advice(row, call));
    }

    private void NoteIfCopiesWouldHelp(CommandRow row, in Arguments call)
    {
        if (row.Keys.Length == 0 || !ScriptSlots.Leaves(_slot, row, call, node.KeySlots)) return;
        byte[][] own = HomeKey is { } home ? [home.Span.ToArray()] : _firstKeys ?? [];
        KeysOfMiss = [.. own, .. ScriptSlots.KeysOf(row, call)];
    }

    // After this kind of redirect, each release sends a call that copies cannot serve again, without AvoidsLocks.
    private void TryCopies(CommandRow row, in Arguments call)
    {
        // The next call must not get the same numbers.
        for (int i = 0; i < RandomNumbers.Length; i++) sandbox.State.Random.Next();
        byte[][] keys = Placement.Slot is null ? [] : ScriptSlots.KeysOf(row, call);
        var redirect = new ScriptRedirect(RedirectKind.AroundLock, _slot, keys) { RandomNumbers = RandomNumbers };
        StartAgain(new RedirectedRestart(caller, node.Now.Monotonic, redirect));
    }

    // A pattern that stays within a slot is also the name of a key there.
    private static byte[][] FirstKeysOf(CommandRow row, in Arguments call) =>
        row.Keys.Length > 0 ? ScriptSlots.KeysOf(row, call) : [GroupedCalls.PatternOf(row, call).ToArray()];

    private protected static string OnAllKeys(CommandRow row) =>
        $"CROSSSLOT On primary-port, a script cannot use {row.FullName.ToUpperInvariant()}, which works on all keys. Call it by itself"
        + (row.Has(Traits.ListsKeys | Traits.ScansKeys) ? ", or with a pattern within the key group or hash tag of its keys" : "");

    /// <summary>For a call that names no key of another slot: why it runs neither in place nor on copies; null if it does.</summary>
    private protected static string? ErrorEverywhere(int slot, CommandRow row, in Arguments call, KeySlots slots) =>
        WaitsInExec.MustWait(row) ? OnAllKeys(row)
        : SortPatterns.NameKeys(row, call, slots) && SortPatterns.LeaveSlot(call, slot, slots)
            ? "CROSSSLOT On primary-port, the patterns of SORT in a script must name keys in the slot of that script" : null;

    private bool MayUndo => HasWritten && Undo is not null;

    // An error that one server would not have. A script that has written must not catch it, and go on without that command.
    private string Ending(string cause, string advice = "")
    {
        if (!MayUndo)
            return cause + (HasWritten ? ". What the script has written before stays" : ". The script has written nothing") + advice;
        return UndoneBy = $"{cause}. The script's writes have been undone{(Undo!.IsComplete ? "" : ScriptUndo.Remainder)}{advice}";
    }

    // A script that cannot start again reaches a group only if its declared keys are there.
    private string Advice(CommandRow row, in Arguments call)
    {
        bool findsGroup = Placement.MayRedirect && ScriptRestart.IsPossibleFor(caller);
        List<byte[]> keys = [.. _firstKeys ?? []];
        if (!findsGroup || (_firstKeys is null && (_hasUsedSlot || !MayRestart)))
        {
            if (Arguments.Keys.Length == 0) return "";
            for (int i = 1; i <= Arguments.Keys.Length; i++)
                if (Arguments.Keys[i].AsString is { } declared) keys.Add(declared.Span.ToArray());
        }

        return GroupedCalls.Advice(keys, row, call, node);
    }

    private bool Holds(NodeConditions condition) => (node.Conditions & (uint)condition) != 0;
}
