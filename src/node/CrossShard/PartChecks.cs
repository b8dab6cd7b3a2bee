using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.TransactionRules;
using Hexad.Wire.Resp;

namespace Hexad.CrossShard;

/// <summary>All that can refuse the calls of a part. It is asked before "yes", and never afterwards.</summary>
internal sealed class PartChecks(NodeState node, ServingModule serving, Scripts scripts, PartRunner runner)
{
    private static readonly Response Malformed = Response.Refused("ERR A node has sent a malformed part of a transaction");
    private static readonly Response CrossSlot = Response.Refused("CROSSSLOT Keys in request don't hash to the same slot");

    /// <summary>Leaves the part with its work decoded.</summary>
    public Response? Check(ref Part part, UnixMs time)
    {
        if (part.Work.Bytes.IsEmpty) return null;
        if (PartWork.Of(part.Work) is not { } work) return Malformed;
        part = part with { Work = work };
        if (work.Watched.Length > 0 && HasChanged(work)) return new Response(Verdict.Changed, []);
        if (work.Calls.Length == 0) return null;
        Session session = runner.SessionFor(work.Caller);
        Flags does = Flags.None;
        var rows = new CommandRow[work.Calls.Length];
        for (int i = 0; i < rows.Length; i++)
        {
            ref readonly TransactionCall call = ref work.Calls[i];
            runner.Prepare(session, work, i);
            if (session.User is null && work.Caller.UserOf(call) is { } name)
                return Response.Refused($"NOPERM A shard does not know the user {name}");
            if (runner.WhyUnfit(call, out CommandRow row) is { } unfit) return Response.Refused(unfit);
            // The client's node may have admitted the transaction before the pause, and has repeated it since.
            if (serving.ApplicationPause.KeepsFromData(session, row, call.Arguments)) return Response.Later("applications are paused");
            if (CheckKeys(part, call, rows[i] = row, time) is { } refusal) return refusal;
            if ((NoPermission(session, row, call) ?? serving.Refusals.OlderMembers.RefusalOf(row, call.Arguments)) is { } error)
                return Response.Refused(error);
            if (GroupedCalls.RefusalInPart(row, call.Arguments, call.Slot, node.KeySlots) is { } closed) return Response.Refused(closed);
            if (serving.ClosedSlots.RefusalOf(session, row, call.Arguments) is { } lost) return Response.Refused(lost);
            if (ChangeStreamName.RefusalOf(serving, node.Databases[call.Database], row, call.Arguments) is { } reserved)
                return Response.Refused(reserved);
            does |= FlagsOf(row, call.Arguments);
        }

        work.Rows = rows;
        if (part is { IsPipelined: true, Writes: true } && serving.KeyWaits.Any && FollowsAwaitedKey(work))
            return Response.Later("a blocked client has to be served between two of its commands");
        if (!part.IsPipelined && work.Caller.FurtherClientIds is not null && serving.KeyWaits.Any && HasAwaitedKey(work))
            return Response.Refused("TRYAGAIN A blocked client has to be served between two of the combined transactions");
        return ByConditions(does) ?? ((does & Flags.RunsScript) == 0 ? null : CheckScripts(ref part, work));
    }

    /// <summary>Whether a key that a checked part has read or watched exists at the first time, and has expired at the second.</summary>
    public bool ExpiresBetween(Part part, UnixMs earlier, UnixMs later)
    {
        PartWork work = PartWork.Of(part.Work)!;
        foreach (KeyName key in work.Watched)
            if (FrozenKeys.MayExpireWithin(node.Databases[key.Database], key.Key, earlier, later)) return true;
        for (int i = 0; i < work.Calls.Length; i++)
        {
            Arguments call = work.Calls[i].Arguments;
            for (var keys = new CallKeys(work.Rows![i], call); keys.MoveNext();)
                if (FrozenKeys.MayExpireWithin(node.Databases[work.Calls[i].Database], call[keys.Position], earlier, later)) return true;
        }

        return false;
    }

    private Response? CheckKeys(Part part, in TransactionCall call, CommandRow row, UnixMs time)
    {
        Arguments arguments = call.Arguments;
        bool hasKeys = false, writes = row.MayWrite;
        if (writes && !part.Writes) return Malformed;
        for (var keys = new CallKeys(row, arguments); keys.MoveNext(); hasKeys = true)
        {
            ReadOnlySpan<byte> key = arguments[keys.Position];
            int slot = keys.SlotBy(node.KeySlots);
            if (call.Slot >= 0 && slot != call.Slot) return Misplaced(CrossSlot);
            if (!part.Locks.Covers(call.ResourceOf(row, slot, key), writes)) return Misplaced(Malformed);
            if (!writes && LockWaits.MeetsExpired(node.Databases, call.Database, slot, key, time))
                return Response.Expiring("a key expires while another transaction reads it", time);
        }

        return hasKeys ? null : Response.Refused(PartRunner.NotAllowed(row));

        // The client's node may have computed the slot before a change of the key groups.
        Response Misplaced(Response otherwise) => node.KeySlots.HasHadGroups ? Response.Refused(GroupedCalls.Closed) : otherwise;
    }

    // A client that is blocked on a key may also use any other key of its slot, as BLMOVE does.
    private bool FollowsAwaitedKey(PartWork work)
    {
        HashSet<int>? awaited = null;
        for (int i = 0; i < work.Calls.Length; i++)
        {
            if (awaited?.Contains(work.Calls[i].Slot) == true) return true;
            if (HasAwaitedKey(work.Rows![i], work.Calls[i])) (awaited ??= []).Add(work.Calls[i].Slot);
        }

        return false;
    }

    private bool HasAwaitedKey(PartWork work)
    {
        for (int i = 0; i < work.Calls.Length; i++)
            if (HasAwaitedKey(work.Rows![i], work.Calls[i])) return true;
        return false;
    }

    private bool HasAwaitedKey(CommandRow row, in TransactionCall call)
    {
        Arguments arguments = call.Arguments;
        for (var keys = new CallKeys(row, arguments); keys.MoveNext();)
            if (serving.KeyWaits.HasWaiters(call.Database, arguments[keys.Position])) return true;
        return false;
    }

    // A session that has lost its watches, or never had them, does not know whether a key has changed.
    private bool HasChanged(PartWork work)
    {
        (Session? own, Session? forwarded) = runner.SessionsOf(work.Caller.Origin, work.Caller.ClientId);
        Session[] clean = [.. new[] { own, forwarded }.OfType<Session>().Where(session => !serving.Watches.AnyDiffers(session))];
        return !Array.TrueForAll(work.Watched, key => key.Database < node.Databases.VisibleCount
            && Array.Exists(clean, session => serving.Watches.Has(session, key.Database, key.Key)));
    }

    private string? NoPermission(Session session, CommandRow row, in TransactionCall call)
    {
        if (call.IsTrusted || (session.Flags & SessionFlags.Restricted) == 0) return null;
        session.Db = node.Databases[call.Database];
        Denial denial = serving.AccessControl.Check(session, row, call.Arguments, CallOrigin.Multi, out _);
        return denial == Denial.None ? null : "NOPERM " + Denials.TextOf(denial, session.User!, row);
    }

    // The calls of a script are not checked when it runs, so one that declares nothing counts as a write that needs memory.
    private Flags FlagsOf(CommandRow row, in Arguments call)
    {
        if ((row.Flags & Flags.RunsScript) == 0) return row.Flags;
        Flags declared = scripts.FlagsOf(row, call);
        return (declared & Flags.MayReplicate) != 0 ? declared | Flags.Write | Flags.DenyOom : declared;
    }

    private Response? ByConditions(Flags does)
    {
        if (serving.Pause.Scope == PauseScope.Everything || serving.Refusals.Concerns(RefusalCause.Pause, does))
            return Response.Later("clients are paused");
        bool needsMemory = serving.Refusals.Concerns(RefusalCause.Memory, does);
        if (needsMemory && serving.Eviction.WaitsForLocks) return Response.Later("the keys that could be evicted are locked");
        string? error = serving.Refusals.OfCall(does, needsMemory && serving.Eviction.HasFailed, out _);
        return error is null ? null : Response.Refused(error);
    }

    private Response? CheckScripts(ref Part part, PartWork work)
    {
        bool isPredicted = Array.Exists(work.Calls, static call => call.IsPredicted), mayLeaveSlot = false;
        for (int i = 0; i < work.Calls.Length; i++) mayLeaveSlot |= scripts.Guard.Concerns(work.Rows![i], work.Calls[i].Arguments);
        if (mayLeaveSlot && RefusalByDryRun(work, isPredicted) is { } error) return Response.Refused(error);
        part = part with { Work = work };
        return AddScripts(ref part, work);
    }

    private string? RefusalByDryRun(PartWork work, bool isPredicted)
    {
        using Rehearsal rehearsal = scripts.Guard.BeginRehearsal();
        Session session = runner.SessionFor(work.Caller);
        CommandRow[] rows = work.Rows!;
        int last = Array.FindLastIndex(rows, static row => (row.Flags & Flags.RunsScript) != 0);
        for (int i = 0; i <= last; i++)
        {
            runner.Prepare(session, work, i);
            rehearsal.Add(session, rows[i], work.Calls[i].Arguments, work.Calls[i].Database);
        }

        if (isPredicted) return SlotGuard.StaysLater(rehearsal) ? null : ScriptRedirect.NeedsCopies;
        // The other parts are unknown here, and may write.
        for (int i = 0; i <= last; i++)
        {
            if (scripts.Guard.RefusalInTransaction(rehearsal, rows[i], work.Calls[i].Arguments, hasOtherWrites: true) is { } error)
                return error;
        }

        return null;
    }

    private Response? AddScripts(ref Part part, PartWork work)
    {
        byte[][] sources =
            [.. work.Calls.Select(runner.ScriptNamedBy).OfType<ScriptId>().Distinct().Select(scripts.Cache.Find).OfType<Script>()
                .Select(static script => script.Source)];
        if (sources.Length == 0) return null;
        if (work.Bytes.Length + sources.Sum(static source => (long)source.Length) > runner.RoomBytes)
            return Response.Refused($"ERR The commands and scripts of a transaction may have at most {runner.RoomBytes} bytes on a shard");
        part = part with { Work = work.WithScripts(sources) };
        return null;
    }
}
