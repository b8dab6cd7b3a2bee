// The owner of a slot judges each call of a script that can compute a key (see DeclaredKeys) by a dry run:
//
//   the dry run         copies have not been tried                       copies cannot serve the call
//   stays in its slot   in place                                         in place
//   fails halfway       on copies                                        refused
//   shows neither       in place with a ScriptUndo; on copies if the     in place with a ScriptUndo, unless it has failed twice
//                       script is remembered (CrossSlotScripts)          in a row (FailureStreaks)
//
// A transaction is judged as a whole, before its first command. In doubt it tries copies, since its other commands cannot be undone.
// If they cannot serve it either, it is refused, unless a key group or a hash tag says that the script's keys belong together.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>What is known about a run before it begins in place.</summary>
internal enum SlotVerdict
{
    /// <summary>It cannot fail halfway, or no dry run can tell and its script has not done so.</summary>
    NotRemembered,
    Stays,

    /// <summary>It is redirected at its first effect.</summary>
    TriesCopies,
    MayFail,
}

/// <summary>Keeps scripts from failing halfway, and lets their other calls run in place.</summary>
public sealed class SlotGuard(NodeState node, ServingModule serving, Permissions permissions, Scripts scripts, CrossSlotScripts remembered)
{
    private const string Unproven = "CROSSSLOT A script of this transaction computes keys, no dry run can follow it, and it cannot run on "
        + "copies of its keys. Call it by itself, or give its keys one key group or hash tag";

    private readonly FailureStreaks _streaks = new(node, remembered);

    // Refusals by a dry run that came too late to abort the other commands. They stop only transactions.
    private readonly FailureStreaks _transactionStreaks = new(node, remembered);

    // Scripts that have left their slot although their dry run had stayed.
    private readonly HashSet<string> _misjudged = [];

    /// <summary>Set by the module of primary-port, whose clients alone are judged.</summary>
    public Func<IDataOverlay>? NewOverlay { get; set; }

    /// <summary>Whether a call is a script that declares keys, and may use others.</summary>
    public bool Concerns(CommandRow row, in Arguments call) =>
        (row.Flags & Flags.RunsScript) != 0 && new CallKeys(row, call).MoveNext() && !scripts.UsesOnlyDeclaredKeys(row, call);

    public Rehearsal BeginRehearsal() => new(node, serving, permissions, scripts, NewOverlay!());

    /// <summary>Whether the part of a transaction needs no copies. It runs later, and at another time.</summary>
    public static bool StaysLater(Rehearsal part) => part.Stays(Certainty.Exact);

    /// <summary>The error for one of its calls if a transaction that copies cannot serve must not run; otherwise null.</summary>
    public string? RefusalInTransaction(Rehearsal transaction, CommandRow row, in Arguments call, bool hasOtherWrites)
    {
        string? refusal = WhyRefused(transaction, row, call, hasOtherWrites);
        transaction.IsRefused = refusal is not null;
        return refusal;
    }

    private string? WhyRefused(Rehearsal transaction, CommandRow row, in Arguments call, bool hasOtherWrites)
    {
        if (transaction.ErrorEverywhere is { } error) return error;
        if (transaction.Failure is { } failure)
        {
            // A client's node of the last release tries copies only for a script that it remembers.
            remembered.NoteFailure(failure);
            return failure.SlotError;
        }

        if (transaction.KnownScriptsStay(Certainty.WithTheseNumbers) || !Concerns(row, call)) return null;
        // Its client loads a script only after NOSCRIPT.
        if (scripts.Resolve(row, call) is null) return null;
        string name = CrossSlotScripts.NameOf(row, call);
        if (hasOtherWrites && !node.KeySlots.Groups.Relates(call[3]))
        {
            // As above.
            remembered.Confirm(name, call[3]);
            return Unproven;
        }

        return _streaks.Refuse(name, call[3]) ?? _transactionStreaks.Refuse(name, call[3]);
    }

    /// <inheritdoc cref="IScriptFlags.RefusalOf"/>
    internal string? RefusalOf(Session session, Transaction transaction)
    {
        ScriptPlacement placement = session.Link?.Carrier?.Placement ?? default;
        if (!IsOfPort(session) || !HasScriptToJudge(transaction)) return null;
        using Rehearsal rehearsal = BeginRehearsal();
        int last = transaction.Calls.FindLastIndex(static each => (each.Row.Flags & Flags.RunsScript) != 0);
        foreach ((CommandRow row, SavedCall call) in transaction.Calls[..(last + 1)])
            rehearsal.Add(session, row, call.Words, session.Db.Index);
        if (placement.AvoidsLocks) return rehearsal.Stays(Certainty.AtThisTime) ? null : ScriptRedirect.NeedsCopies;
        bool hasOtherWrites = transaction.Calls.Count(static each => each.Row.MayWrite) > 1;
        foreach ((CommandRow row, SavedCall call) in transaction.Calls)
            if (RefusalInTransaction(rehearsal, row, call.Words, hasOtherWrites) is { } refusal) return refusal;
        return null;
    }

    /// <summary>Judges a run that is about to begin. Returns the error if it must not.</summary>
    internal string? Judge(ScriptRun run, CommandRow row, in Arguments call)
    {
        // Without a slot, it cannot use a key before it starts again.
        if (!run.MayFailHalfway || !IsOfPort(run.Caller) || (run.HomeKey is null && run.Placement.Slot is null)) return null;
        bool isAlone = ScriptRestart.IsPossibleFor(run.Caller);
        run.Verdict = SlotVerdict.Stays;
        // Its transaction has been judged.
        if (run.Placement.AvoidsLocks && !isAlone) return null;

        using Rehearsal rehearsal = BeginRehearsal();
        rehearsal.Add(run.Caller, row, call, run.Caller.Db.Index, run.Placement.Slot);
        if (!run.IsFunction) run.Sandbox.ShowArguments(run.Arguments.Keys, run.Arguments.Others);
        Scripts.Inherit(run.Session, run.Caller, run.Caller.Db);

        // If only the calls that have drawn a rare branch went to copies and drew again there, it would become much rarer.
        if (rehearsal.RandomNumbers is { Count: > 0 } numbers) run.RandomNumbers = [.. numbers];
        bool drawsAgain = run is { Placement.AvoidsLocks: true, RandomNumbers: [] };
        if (rehearsal.Stays(drawsAgain ? Certainty.AtThisTime : Certainty.WithTheseNumbers)) return null;
        run.Verdict = rehearsal.Failure is null && !IsRemembered(run) ? SlotVerdict.NotRemembered
            : run.Placement.AvoidsLocks ? SlotVerdict.TriesCopies : SlotVerdict.MayFail;
        if (run.Verdict == SlotVerdict.TriesCopies) return null;
        run.Undo = new ScriptUndo(node, rehearsal.Data);
        string? refusal = WhyRefused(rehearsal, run, isAlone);
        rehearsal.IsRefused = refusal is not null;
        return refusal;
    }

    private string? WhyRefused(Rehearsal rehearsal, ScriptRun run, bool isAlone)
    {
        if (rehearsal.Failure is not { } failure) return isAlone || run.HomeKey is null ? _streaks.Refuse(run) : null;
        bool hasOtherCommands = run.Caller == serving.Part.Session || run.Caller.Transaction is { Calls.Count: > 1 };
        if (hasOtherCommands && !run.MayRestart) _transactionStreaks.NoteFailure(failure);
        remembered.NoteRefusal(failure);
        return failure.SlotError;
    }

    /// <summary>A run in place has failed at a key of another slot.</summary>
    internal void NoteFailure(ScriptRun run)
    {
        remembered.NoteFailure(run);
        if (run.Verdict is not (SlotVerdict.Stays or SlotVerdict.MayFail)) return;
        _streaks.NoteFailure(run);
        if (run.Verdict != SlotVerdict.Stays) return;
        if (_misjudged.Count == CrossSlotScripts.MaxEntries) _misjudged.Clear();
        _misjudged.Add(run.Name);
    }

    /// <summary>A run in place has ended otherwise.</summary>
    internal void NoteSuccess(ScriptRun run)
    {
        if (run.Verdict is not (SlotVerdict.Stays or SlotVerdict.MayFail)) return;
        // A worker's calls that find no job must not hide that all others fail.
        if (run is { Placement.AvoidsLocks: true, HasWritten: false }) return;
        _streaks.NoteSuccess(run);
        if (!ScriptRestart.IsPossibleFor(run.Caller)) _transactionStreaks.NoteSuccess(run);
    }

    internal bool HasMisjudged(string name) => _misjudged.Contains(name);

    private bool HasScriptToJudge(Transaction transaction)
    {
        foreach ((CommandRow row, SavedCall call) in transaction.Calls)
            if (Concerns(row, call.Words)) return true;
        return false;
    }

    private bool IsRemembered(ScriptRun run) => run.Placement.IsPredicted || (run.HomeKey is { } key
        ? remembered.Contains(run.Name, key.Span)
        : run.Placement.Slot is not null && remembered.ContainsRedirected(run.Name));

    internal bool IsOfPort(Session caller) =>
        NewOverlay is not null && (caller.Port is not null || caller.IsForwarded || caller == serving.Part.Session);
}
