using System;
using System.Linq;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.TransactionRules;
using Hexad.Wire.Resp;

namespace Hexad.CrossShard;

/// <summary>All that can refuse the commands of a part. It is asked before "yes", and never afterwards.</summary>
internal sealed class PartChecks(NodeState node, ServingModule serving, Scripts scripts, PartRunner runner)
{
    private static readonly Reply Malformed = Reply.Refused("ERR A node has sent a malformed part of a transaction");

    public Reply? Check(ref Part part, UnixMs time)
    {
        if (PartWork.Decode(part.Work) is not { } work) return Malformed;
        if (work.Watched.Length > 0 && HasChanged(work)) return new Reply(Verdict.Changed, []);
        if (work.Calls.Length == 0) return null;
        Session session = runner.SessionFor(work.Caller);
        if (session.User is null && work.Caller.User is { } name) return Reply.Refused($"NOPERM A shard does not know the user {name}");
        Flags does = Flags.None;
        foreach (PartCall call in work.Calls)
        {
            if (runner.WhyUnfit(call, out CommandRow row) is { } unfit) return Reply.Refused(unfit);
            bool writes = ShardPlan.Writes(row);
            if (!part.Covers(call.Slot, writes) || (writes && !part.Writes)) return Malformed;
            if ((NoPermission(session, row, call) ?? serving.Refusals.OlderMembers.RefusalOf(row, call.Arguments)) is { } error)
                return Reply.Refused(error);
            if (LockWaits.MeetsExpired(node.Databases, call.Database, row, call.Arguments, call.Slot, time))
                return Reply.Later("a key expires while another transaction reads it");
            does |= FlagsOf(row, call.Arguments);
        }

        return ByConditions(does) ?? ((does & Flags.RunsScript) == 0 ? null : AddScripts(ref part, work));
    }

    // A session that has lost its watches, or never had them, cannot vouch for a key.
    private bool HasChanged(PartWork work)
    {
        Session[] clean = [.. runner.SessionsOf(work.Caller).Where(session => !serving.Watches.AnyDiffers(session))];
        return !Array.TrueForAll(work.Watched, key => key.Database < node.Databases.VisibleCount
            && Array.Exists(clean, session => serving.Watches.Has(session, key.Database, key.Key)));
    }

    private string? NoPermission(Session session, CommandRow row, PartCall call)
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

    private Reply? ByConditions(Flags does)
    {
        if (serving.Pause.Scope == PauseScope.Everything || serving.Refusals.Concerns(RefusalCause.Pause, does))
            return Reply.Later("clients are paused");
        bool needsMemory = serving.Refusals.Concerns(RefusalCause.Memory, does);
        if (needsMemory && serving.Eviction.WaitsForLocks) return Reply.Later("the keys that could be evicted are in locked hash slots");
        return serving.Refusals.OfCall(does, needsMemory && serving.Eviction.HasFailed, out _) is { } error ? Reply.Refused(error) : null;
    }

    private Reply? AddScripts(ref Part part, PartWork work)
    {
        byte[][] sources =
            [.. work.Calls.Select(runner.ScriptNamedBy).OfType<ScriptId>().Distinct().Select(scripts.Cache.Find).OfType<Script>()
                .Select(static script => script.Source)];
        if (sources.Length == 0) return null;
        if (part.Work.Length + sources.Sum(static source => (long)source.Length) > runner.RoomBytes)
            return Reply.Refused($"ERR The commands and scripts of a transaction may have at most {runner.RoomBytes} bytes on a shard");
        part = part with { Work = work.WithScripts(part.Work, sources) };
        return null;
    }
}
