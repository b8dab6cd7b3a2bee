using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Control;
using static Hexad.Control.FindingCode;

namespace Hexad.Machines;

/// <summary>Groups findings under their likely cause. A finding that outlasts that cause is then reported on its own.</summary>
internal static class Causes
{
    private static readonly FindingCode[] OfMissingCopies =
        [FewCopies, OneCopy, NoReplica, NotInSync, ReplicaDisconnected, OutageRisk, UnevenPrimaries, ManagerWorks, ManagerWaits];

    private static readonly FindingCode[] OfStoppedShards =
        [.. OfMissingCopies, NoPrimary, NodesDown, UncoveredSlots, OpenTransaction, AwaitsFacts, ManagerAbsent];

    private static readonly FindingCode[] OfAbsentNodes =
        [.. OfStoppedShards, ShardStopped, ShardLost, NoMajority, WritesRefused, WritesWait, ClientsRefused];

    private static readonly FindingCode[] OfFailedNode = [MachinePartlyUp, MachineAbsent, NodeAbsent, Loading];

    // The deepest cause first.
    private static readonly Rule[] Rules =
    [
        new(AddressAbsent, [ClusterNotExamined], [ServiceStopped, MachineAbsent]),
        new(MachineShutOut, [ClusterNotExamined], [DutyFailing]),
        new(OutdatedMember, [.. OfAbsentNodes, CountedAsFailed, BusBlocked], []),
        new(DamagedCopy, OfAbsentNodes, OfFailedNode),
        new(NodeFailing, OfAbsentNodes, OfFailedNode),
        new(NodeShutDown, OfAbsentNodes, OfFailedNode),
        new(MachineAbsent, [.. OfAbsentNodes, DutyFailing, ManagerFails, BackupBehind], [MachineAbsent, NodeAbsent]),
        new(DamagedSecret, [.. OfMissingCopies, ClusterNotExamined], [MachinePartlyUp, DutyFailing]),
        new(UnfitCertificate, [], [RenewalRefused]),
        new(DiskFull, [], [CannotStore, DutyFailing]),
        new(CannotStore, OfAbsentNodes, []),
        new(MachinePartlyUp, OfAbsentNodes, [MachineAbsent, NodeAbsent, CountedAsFailed]),
        new(BusBlocked, [.. OfAbsentNodes, CountedAsFailed], []),
        new(Loading, [.. OfStoppedShards, ShardStopped], [WritesWait]),
        new(ShardLost, OfStoppedShards, []),
        new(ShardStopped, OfStoppedShards, []),
        // It is never listed as a result, since that would hide the way to accept one copy.
        new(BelowFloor, OfMissingCopies, [WritesWait]),
        new(ManagerFails, OfMissingCopies, []),
        new(MachineJoining, [.. OfMissingCopies, EmptyPrimary, UncoveredSlots], [DutyFailing]),
        new(MachineLeaving, [.. OfMissingCopies, EmptyPrimary, UncoveredSlots], [NodeAbsent, MachineAbsent]),
        new(ShardDividing, [.. OfMissingCopies, EmptyPrimary, UncoveredSlots], []),
        new(Resizing, [.. OfMissingCopies, EmptyPrimary, UncoveredSlots], []),
        new(NotInSync, OfMissingCopies, []),
        new(FewCopies, OfMissingCopies, []),
    ];

    /// <summary>Each finding is in exactly one problem. The worst come first, and among equals the deepest causes.</summary>
    public static List<Problem> Fold(IEnumerable<Finding> findings)
    {
        // Of two findings about an absent machine, the milder one is that of its service, which names the verbs for it.
        List<Finding> left =
            [.. findings.OrderBy(RankOf).ThenBy(static found => found is { Code: MachineAbsent, Severity: Severity.Fault })];
        List<Problem> problems = [];
        while (left is [var cause, ..])
        {
            left.RemoveAt(0);
            problems.Add(new Problem(cause, [.. TakeEffects(cause, left).OrderByDescending(static effect => effect.Severity)]));
        }

        // Two absent machines stop a shard together, although only the first lists it.
        ILookup<FindingCode, Severity> ofKind = problems.ToLookup(static it => it.Cause.Code, static it => it.Severity);
        return [.. problems.OrderByDescending(it => it.Severity == Severity.Note ? Severity.Note : ofKind[it.Cause.Code].Max())];
    }

    private static int RankOf(Finding found) =>
        Array.FindIndex(Rules, rule => rule.Cause == found.Code) is >= 0 and var rank ? rank : Rules.Length;

    private static List<Finding> TakeEffects(Finding cause, List<Finding> left)
    {
        if (cause.Severity == Severity.Note || Array.Find(Rules, rule => rule.Cause == cause.Code) is not { } rule) return [];
        List<Finding> effects = left.FindAll(found => !NeedsOwnCommand(found)
            && (rule.Anywhere.Contains(found.Code) || (rule.AtSubject.Contains(found.Code) && SharePlace(found, cause))));
        left.RemoveAll(effects.Contains);
        return [.. effects, .. effects.SelectMany(effect => TakeEffects(effect, left))];
    }

    private static bool SharePlace(Finding one, Finding other) => one.Subject == other.Subject || IsOn(one, other) || IsOn(other, one);

    private static bool IsOn(Finding node, Finding machine) => node.Subject.StartsWith($"{machine.Subject}:", StringComparison.Ordinal);

    // A command that has to be typed in any case is never hidden.
    private static bool NeedsOwnCommand(Finding found) =>
        found.Remedy.Commands.Any(static command => command is { Condition: Precondition.None, Verb: not ("status" or "check") });

    /// <param name="Cause">The kind of finding that explains others.</param>
    /// <param name="Anywhere">What it explains in the whole cluster.</param>
    /// <param name="AtSubject">What it explains only on its own machine or node.</param>
    private sealed record Rule(FindingCode Cause, FindingCode[] Anywhere, FindingCode[] AtSubject);
}
