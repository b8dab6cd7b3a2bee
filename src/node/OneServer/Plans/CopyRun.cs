// One run of a CopyPlan's calls in the scratch keyspace.
//
//   running ─┬─▶ done                its replies, messages and log lines wait for the commit
//            ├─▶ a database is missing   the plan copies the keys there, and begins another run
//            ├─▶ a key is missing    the plan begins again with it, or the script starts again in one slot
//            └─▶ refused             it is dropped
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Messaging;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>The keys of a script's call, of which at least <paramref name="First"/> is not locked as the call needs it.</summary>
internal sealed record MissingKeys(ClientCall Script, int Database, byte[][] Names, byte[] First);

/// <summary>Runs commands on the copies, refuses those that need more, and keeps what must happen only once.</summary>
internal sealed class CopyRun(
    ServingModule serving, PubSubModule pubSub, ScratchKeyspace scratch, CopyPlan plan, HashSet<(int Database, string Name)> known,
    CopyTimes times) : IScriptCopies
{
    /// <summary>Its keys are locked meanwhile, and its node serves no client.</summary>
    public const int MaxMs = RestartWork.MaxRunMs;

    private const long MaxNs = MaxMs * 1_000_000L;

    private const int ItemOverheadBytes = 64;

    private readonly long _baseBytes = scratch.EmptyBytes;
    private long _keptBytes, _beganNs, _cpuBeganNs;
    private ClientCall? _running, _leftSlot;
    private int? _commonSlot = plan.Purpose == CopyPurpose.DeclaredKeys ? null : ScriptSlots.None;

    /// <inheritdoc/>
    public string? Refusal { get; private set; }

    /// <summary>Whether a script gets an error for the keys of other slots, as it would in place. Such a run is never stored.</summary>
    public bool IsAsInPlace { get; init; }

    /// <summary>Whether a script has got that error where it could not start again, and has ended with an error.</summary>
    public bool HasFailedHalfway { get; private set; }

    /// <summary>A database in which a declared key is needed, and has not been copied.</summary>
    public int? MissingDatabase { get; private set; }

    public MissingKeys? Missing { get; private set; }

    /// <summary>The slot of all keys that its script has used, if that has made a call which the copies cannot serve.</summary>
    public int? NextSlot { get; private set; }

    /// <inheritdoc cref="CopyPlan.WasKilled"/>
    public bool WasKilled { get; private set; }

    /// <summary>The reply to each call of the plan.</summary>
    public byte[][] Replies { get; } = new byte[plan.Calls.Length][];

    /// <summary>The duration of each.</summary>
    public long[] DurationsNs { get; } = new long[plan.Calls.Length];

    /// <summary>The commands that its scripts have called.</summary>
    public List<CommandRow> InnerCalls { get; } = [];

    public List<(byte[] Channel, byte[] Message, bool IsSharded)> Messages => field ??= [];

    public List<(LogLevel Level, string Text)> LogLines => field ??= [];

    /// <summary>The keys of the writes that <c>redis.set_repl</c> has restricted; null if there are none.</summary>
    public HashSet<string>? UnpropagatedKeys { get; private set; }

    /// <summary>That of its first script; null if none has begun.</summary>
    public string? ScriptName { get; private set; }

    /// <summary>Whether a shard that is out of memory refuses its result.</summary>
    public bool NeedsMemory { get; private set; }

    /// <summary>The processor time of this run and the earlier ones of its attempt. A process that stands still spends none.</summary>
    public long CpuNs => serving.State.Host.CpuTicks() - _cpuBeganNs;

    /// <summary>The copies may grow, but their node does not count them for <c>maxmemory</c>.</summary>
    public long MaxBytes => 2 * scratch.Options.ClusterTransactionMaxBytes;

    /// <summary>The limits of which it has used much.</summary>
    public Strain Strain { get; private set; }

    /// <summary>The one that has ended it, if any.</summary>
    public Strain ExceededLimit { get; private set; }

    double IScriptCopies.RepeatRandom(double fresh) => plan.Random.Next(fresh);

    /// <summary>Runs all calls, unless one of them ends the run.</summary>
    public void RunAll(Scripts scripts, long earlierCpuNs)
    {
        CallClock clock = serving.Dispatcher.Clock;
        (_beganNs, _cpuBeganNs) = (clock.LastReading - earlierCpuNs, serving.State.Host.CpuTicks() - earlierCpuNs);
        for (int i = 0; i < Replies.Length && Refusal is null; i++)
        {
            (ClientCall call, long beganNs) = (plan.Calls[i], clock.LastReading);
            _running = call;
            if (call.IsScript) Replies[i] = RunScript(scripts, call);
            else Replies[i] = Run(plan.Client, call.Database, call.IsResp3, call.Row, call.Whole.Arguments).ToArray();
            HasFailedHalfway |= ReferenceEquals(call, _leftSlot) && Refusal is null && RawReply.IsError(Replies[i]);
            NeedsMemory |= (call.Row.Flags & Flags.DenyOom) != 0;
            clock.Skip();
            DurationsNs[i] = clock.LastReading - beganNs;
            Keep(Replies[i].Length);
            if (i + 1 < Replies.Length) CheckTime();
        }

        if (CallStrains.IsNear(clock.LastReading - _beganNs, MaxNs) && CallStrains.IsNear(CpuNs, MaxNs)) Strain |= Strain.Duration;
    }

    /// <summary>Ends the run if it has taken too long.</summary>
    public void CheckTime()
    {
        if (serving.State.Host.Ticks() - _beganNs > MaxNs && CpuNs > MaxNs) RefuseAtLimit(Strain.Duration, CopyErrors.TooLong(MaxMs));
    }

    void IScriptCopies.Begin(string name) => ScriptName ??= name;

    ReadOnlySpan<byte> IScriptCopies.Run(Session session, CommandRow row, in Arguments call, bool needsMemory)
    {
        NeedsMemory |= needsMemory;
        InnerCalls.Add(row);
        return Run(session, session.Db.Index, session.Resp3, row, call);
    }

    void IScriptCopies.Log(LogLevel level, string text)
    {
        LogLines.Add((level, text));
        Keep(text.Length * sizeof(char));
    }

    void IScriptCopies.RestrictPropagation(CommandRow row, in Arguments call)
    {
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
            if (ClientCall.MayWrite(row, keys.Flags)) (UnpropagatedKeys ??= []).Add(Encoding.Latin1.GetString(call[keys.Position]));
    }

    void IScriptCopies.Killed(string reason)
    {
        WasKilled = Refusal is null;
        Refuse(CopyErrors.Killed(reason));
    }

    // Commands that work on other data than their keys, or on the node. A run may be repeated, and these cannot be undone.
    public static bool IsUnavailable(CommandRow row) =>
        (row.Flags & (Flags.NoScript | Flags.Admin | Flags.Asking)) != 0 || row.AcrossSlots == AcrossSlots.Refused
        || row.Has(Traits.MigratesKeys | Traits.NeedsSlots) || row.UsesAllKeys;

    // A script that usually runs in place may keep a cursor from call to call, and a copy has others.
    public static bool HasCursor(CommandRow row) => row.Syntax.Contains(" cursor:", StringComparison.Ordinal);

    private bool CouldRunInPlace() => plan.Purpose == CopyPurpose.AroundLock || plan.Prediction is { IsConfirmed: false }
        || plan is { FallbackSlot: not null, HasLeftFallbackSlot: false };

    private byte[] RunScript(Scripts scripts, ClientCall call)
    {
        CommandContext context = scratch.ContextOf(call.Row, call.Whole.Arguments, call.Database, call.IsResp3);
        (SessionUser? present, plan.Client.User) = (plan.Client.User, call.User ?? plan.Client.User);
        scripts.RunOnCopies(context, plan.Client, this);
        plan.Client.User = present;
        return TakeReply().ToArray();
    }

    private ReadOnlySpan<byte> Run(Session session, int database, bool isResp3, CommandRow row, in Arguments call)
    {
        _commonSlot = ScriptSlots.CommonSlot(_commonSlot, row, call, serving.State.KeySlots);
        if (row.Has(Traits.NamesChannel)) return Publish(call[1], call[2], isSharded: row.Keys.Length > 0);
        if (IsAsInPlace && plan.Prediction!.LeavesSlot(_running!, row, call)) return LeaveSlot();
        plan.Prediction?.Observe(_running!, row, call);
        if (IsUnavailable(row)) Refuse(CopyErrors.Unavailable(row) + (row.UsesAllKeys ? plan.AdviceFor(row, call) : ""));
        else if (SortPatterns.NameKeys(row, call, serving.State.KeySlots)) Refuse(CopyErrors.Unavailable("SORT with patterns"));
        else if (HasCursor(row) && CouldRunInPlace()) Refuse(CopyErrors.Unavailable(row));
        else CheckKeys(row, call, database);
        if (Refusal is not null && MissingDatabase is null && _commonSlot >= 0 && ScriptSlots.UsesKeys(row)) NextSlot = _commonSlot;
        if (Refusal is not null) return default;
        (long changes, long signals) = (scratch.Changes, scratch.Signals);
        (long earliest, long latest) = TimesOf(row, call);
        scratch.Databases.Now = new UnixMs(earliest);
        CommandContext context = scratch.ContextOf(row, call, database, isResp3);
        serving.OnCopies.Run(session, ref context);
        if (earliest < latest && scratch.Changes != changes && LeavesExpiration(row, call, database))
            Refuse(CopyErrors.ClocksApart(row, latest - earliest));
        // Copying is an access, so the key has lost what this would show.
        if (row.Has(Traits.ShowsAccesses) && scratch.Output.FirstPart is [(byte)':', ..]) Refuse(CopyErrors.Unavailable(row));
        scratch.Propagation.Clear();
        // Consumer groups change without a signal to watchers, and a read that finds nothing still notes that its consumer is alive.
        if ((scratch.Changes != changes && scratch.Signals == signals) || row is { AcrossSlots: AcrossSlots.ReadStreams, MayWrite: true })
            NoteQuietChanges(row, call, database);
        Keep(0);
        return TakeReply();
    }

    private ReadOnlySpan<byte> LeaveSlot()
    {
        _leftSlot = _running;
        if (scratch.Changed.Count == 0 && plan.Purpose != CopyPurpose.Transaction) Refuse("in place, the script could still start again");
        return "-CROSSSLOT A script may use only keys of one slot after a write\r\n"u8;
    }

    // A command runs at the earliest time of its keys, at which all exist that their shards have sent.
    private (long Earliest, long Latest) TimesOf(CommandRow row, in Arguments call)
    {
        (long earliest, long latest) = (times.Latest.Value, 0);
        if (times.BySlot is not { } bySlot) return (earliest, earliest);
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
        {
            long time = bySlot[plan.Keys.Locked[Encoding.Latin1.GetString(call[keys.Position])].Key.Slot];
            (earliest, latest) = (Math.Min(earliest, time), Math.Max(latest, time));
        }

        return (earliest, Math.Max(earliest, latest));
    }

    // Of the commands with several keys, only those for strings take a duration.
    private bool LeavesExpiration(CommandRow row, in Arguments call, int database)
    {
        for (var keys = new CallKeys(row, call); row.Group == Group.String && keys.MoveNext();)
            if (scratch.DatabaseAt(database).PeekRaw(call[keys.Position]) is { Found: true, HasExpiry: true }) return true;
        return false;
    }

    private ReadOnlySpan<byte> TakeReply()
    {
        if (!scratch.TryGetReply(out ReadOnlySpan<byte> reply)) RefuseAtLimit(Strain.Size, CopyErrors.TooMuchMemory(MaxBytes));
        return reply;
    }

    private void CheckKeys(CommandRow row, in Arguments call, int database)
    {
        int otherDatabase = OtherDatabaseOf(row, call);
        for (var keys = new CallKeys(row, call); Refusal is null && keys.MoveNext();)
        {
            string name = Encoding.Latin1.GetString(call[keys.Position]);
            scratch.Subject = (database, name);
            LockedKey? locked = plan.Keys.Locked.GetValueOrDefault(name);
            locked?.IsUsed = true;
            if (locked is null || (!locked.IsWritable && ClientCall.MayWrite(row, keys.Flags)))
                Miss(new MissingKeys(_running!, database, ScriptSlots.KeysOf(row, call), call[keys.Position].ToArray()));
            else if (!known.Contains((database, name))) Miss(database);
            else if (otherDatabase >= 0 && !known.Contains((otherDatabase, name))) Miss(otherDatabase);
        }
    }

    // MOVE key index, or COPY source destination [DB index]. A wrong index is an error of the command.
    private int OtherDatabaseOf(CommandRow row, in Arguments call)
    {
        int at = row.Has(Traits.WritesOtherDatabase) ? 2 : 0;
        for (int i = 3; row.Has(Traits.MayWriteOtherDatabase) && i < call.Count - 1; i++)
            if (Ascii.EqualsIgnoreCase(call[i], "DB"u8)) at = ++i;
        return at > 0 && NumberText.TryInt64(call[at], out long index) && index >= 0 && index < scratch.Databases.VisibleCount
            ? (int)index : -1;
    }

    private void NoteQuietChanges(CommandRow row, in Arguments call, int database)
    {
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
            if (ClientCall.MayWrite(row, keys.Flags)) scratch.ChangesOf(database, call[keys.Position]);
    }

    private byte[] Publish(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message, bool isSharded)
    {
        Messages.Add((channel.ToArray(), message.ToArray(), isSharded));
        Keep((long)channel.Length + message.Length);
        long receivers = pubSub.CountOnAllNodes(channel, isSharded);
        serving.Dispatcher.Clock.Skip();
        return RawReply.Integer(receivers);
    }

    private void Keep(long bytes)
    {
        _keptBytes += bytes > 0 ? bytes + ItemOverheadBytes : 0;
        long usedBytes = _keptBytes + scratch.UsedBytes - _baseBytes;
        if (CallStrains.IsNear(usedBytes, scratch.Options.ClusterTransactionMaxBytes)) Strain |= Strain.Size;
        if (usedBytes > MaxBytes) RefuseAtLimit(Strain.Size, CopyErrors.TooMuchMemory(MaxBytes));
    }

    private void Miss(MissingKeys missing)
    {
        bool isDeclared = missing.Script.Keys.Exists(key => key.Name.AsSpan().SequenceEqual(missing.First));
        if (isDeclared) _commonSlot = ScriptSlots.None;
        else Missing = missing;
        Refuse(isDeclared ? CopyErrors.Replaced : "further keys have to be copied");
    }

    private void Miss(int database)
    {
        MissingDatabase = database;
        Refuse("the keys of another database have to be copied");
    }

    private void RefuseAtLimit(Strain limit, string error)
    {
        if (Refusal is null) ExceededLimit = limit;
        Refuse(error);
    }

    private void Refuse(string error) => Refusal ??= error;
}
