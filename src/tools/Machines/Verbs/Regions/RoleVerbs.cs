using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// <c>hexad switch</c>, <c>promote</c> and <c>standby</c>. Each names a region and the role that it is to have, never a change of roles,
/// so a repetition cannot undo it.
/// </summary>
internal static class RoleVerbs
{
    private const string Argument = "[REGION]";
    private const string WhichRegion = "REGION is a name from 'hexad regions', or a machine's address. The default is this region.";

    private static readonly Flag Via = new("--via", "HOST:PORT", "Where the former source reaches it (default: at one of its machines)");
    private static readonly Flag AcceptGap = new("--accept-gap", "", "Continues even if a backup lacks changes of the former source");
    private static readonly Flag AcceptLoss = new("--accept-loss", "", "Continues even if the initial copy is incomplete");
    private static readonly Flag NoFence = new("--no-fence", "", "Leaves the former source writable, as for a drill");
    private static readonly Flag Beside =
        new(MachineVerbs.Beside, "REGION", "Continues even if that region is silent, or writable after a drill") { IsRepeatable = true };
    private static readonly Flag Replace = new("--replace", "", "Replaces all its keys by a new copy, after saving them as kept-* files");
    private static readonly Flag NoKeep = new("--no-keep", "", "With --replace: saves no keys");
    private static readonly Flag Of = new(MachineVerbs.Of, "REGION|HOST:PORT", "Its source (default: the region that takes the writes)");
    private static readonly Flag ListLost = new(MachineVerbs.ListLost, "", "Only lists its writes that the promoted region lacks");

    public static readonly MachineCommand Switch = new(MachineVerbs.Switch, Argument, $"""
        Performs a planned switchover to a standby region, without data loss. Its source becomes the standby.
        The service does the work, and continues if this command or its machine is lost.
        {WhichRegion}
        """, [Via, AcceptGap, BackupCoverage.NoBackup, ToolCall.Patience, .. ToolCall.Flags], RunSwitch)
    { Example = "west --dry-run\nwest" };

    public static readonly MachineCommand Promote = new(MachineVerbs.Promote, Argument, $"""
        Makes a standby region writable after its source is lost. It first takes the newest data that it can find.
        The former source is made to refuse writes as soon as it can be reached. A running switch ends.
        {WhichRegion}
        """, [.. CatchUpCommand.Flags, AcceptLoss, NoFence, Beside, Via, ToolCall.Patience, .. ToolCall.Flags], RunPromote)
    { Example = "--dry-run\nwest\nwest --no-catch-up" };

    public static readonly MachineCommand Standby = new(MachineVerbs.Standby, Argument, $"""
        Makes a region a standby again, as after a promotion. 'hexad create --standby-of' sets up a new one.
        {WhichRegion}
        """, [ListLost, Replace, NoKeep, Of, ToolCall.Patience, .. ToolCall.Flags], RunStandby)
    { Example = "east --list-lost\neast --replace" };

    private static int RunSwitch(CommandLine line)
    {
        using var node = NodeSession.ToCluster(line.Machine);
        if (!line.Has(ToolCall.DryRun.Name)) EarlierOperations.Await(line, node, OperationKind.Switch);
        var roles = new RegionRoles(line);
        var operation = new SwitchOperation(line, roles);
        KnownRegion next = roles.Subject;
        if (roles.Others is []) throw new MachineException("There is no other region. 'hexad create --standby-of' sets one up.");
        var tool = ToolCall.Of(line, [AcceptGap], roles.Commands);
        if (!roles.Answers(next) && Array.Find(roles.Others, it => roles.StatusOf(it) is { IsSealed: true }) is { } closed)
        {
            throw new MachineException($"The region {roles.Describe(next)} does not answer. If it is lost, and no client can write there, "
                + $"open the former source: {line.Typed($"promote {roles.LabelOf(closed)} {Beside.Name} {roles.LabelOf(next)}")}");
        }

        Endpoint entrance = roles.ClientPortOf(next);
        if (HasAllWrites(roles))
        {
            if (!tool.Request.DryRun) operation.ReplaceFailed(node);
            line.Report.Results.Add([("writes", $"{entrance}")]);
            tool.Log.Good($"[OK] The region {roles.Describe(next)} takes the writes already. Nothing was changed.");
            if (line.Argument is null) line.Print($"To move them away: {line.Typed($"switch {roles.LabelOf(roles.Others[0])}")}");
            if (line.Value(Via.Name) is { } via && roles.SourceOf(next) is { } standby && roles.StatusOf(standby)?.Source != via)
                line.Warn($"{standby.Name} keeps its address. To change it: {line.Typed($"standby {roles.LabelOf(standby)} --of {via}")}");
            return Conclude(line, roles, 0);
        }

        KnownRegion former = roles.SourceOf(next) ?? (roles.Others is [var only] ? only : null)
            ?? throw new MachineException($"The source of {next.Name} is not known. See '{line.Typed("status")}' in that region.");
        if (!roles.Answers(former))
        {
            throw new MachineException($"A switch needs both regions, and {roles.Describe(former)} does not answer. "
                + (roles.TakesWrites(next) ? $"{next.Name} takes writes already."
                    : $"If it is lost: {Promotion(line, roles, next)}"));
        }

        tool.Log.Step($">>> The writes are to move from {roles.Describe(former)} to {roles.Describe(next)}.");
        bool endsBackup = BackupCoverage.RequireForSwitch(line, roles, former);
        line.ShowProgress("Switching");
        tool = tool with { Request = tool.Request with { Via = line.Value(Via.Name) } };
        string[] flags = tool.Request.Via is { } given ? [Via.Name, given] : [];
        if (endsBackup) flags = [.. flags, BackupCoverage.NoBackup.Name];
        int exitCode = operation.Run(node, former, tool, tool.Request.AcceptGap ? [.. flags, AcceptGap.Name] : flags);
        if (exitCode != 0 && roles.StatusOf(former) is null)
            line.Print($"{LackOfShard(roles, former)} Or give that region up: {Promotion(line, roles, next)}");
        return Conclude(line, roles, exitCode);
    }

    private static string Promotion(CommandLine line, RegionRoles roles, KnownRegion standby) =>
        line.Typed($"promote {roles.LabelOf(standby)}");

    private static string LackOfShard(RegionRoles roles, KnownRegion region) => $"A shard of {region.Name} has not responded. "
        + $"Start its machines. If they are lost, run 'hexad recover' on {roles.NodeOf(region).Host}.";

    // Names what is left to do after a region was to get the writes.
    private static int Conclude(CommandLine line, RegionRoles roles, int exitCode)
    {
        KnownRegion region = roles.Subject;
        if (exitCode != 0 && roles.StatusOf(region) is null) line.Print(LackOfShard(roles, region));
        if (exitCode == 0) RecoveryCheck.Run(line, roles.NodeOf(region));
        if (exitCode != 0 || line.Has(NoFence.Name)) return exitCode;
        foreach (KnownRegion other in roles.Others.Where(it => roles.StatusOf(it) is { IsStandby: true } && roles.SourceOf(it) != region))
            line.Warn($"The standby {other.Name} does not follow {region.Name}. {NewCopy(line, roles, other, region)}");
        return 0;
    }

    private static string NewCopy(CommandLine line, RegionRoles roles, KnownRegion standby, KnownRegion source) =>
        (LaterWrites(roles, standby, source) is { } loss ? $"{loss} Only if you give those up" : $"To let {standby.Name} follow")
        + ", delete its keys for a new copy: "
        + line.Typed($"standby {roles.LabelOf(standby)} {Of.Name} {roles.LabelOf(source)} {Replace.Name}");

    // Null unless a region has got more of a lost source's writes than another.
    private static string? LaterWrites(RegionRoles roles, KnownRegion region, KnownRegion other) =>
        roles.StatusOf(region) is { } own && roles.StatusOf(other) is { } theirs && own.SourceStream == theirs.SourceStream
        && own.Stamp > theirs.Stamp && (roles.SourceOf(region) is not { } source || roles.StatusOf(source) is null)
            ? $"{DataTime(roles, other)} {DataTime(roles, region)} So {region.Name} may have the only copy of the writes in between."
            : null;

    private static string DataTime(RegionRoles roles, KnownRegion region) => roles.StatusOf(region) switch
    {
        { Stamp: > 0 } status => $"{region.Name} has its source's writes until {roles.Commands.Time(status.Stamp)}.",
        { State: StandbyState.None } => $"{region.Name} has no source.",
        _ => $"The time of the data in {region.Name} is unknown.",
    };

    // Whether nothing is left of a switch to the region.
    private static bool HasAllWrites(RegionRoles roles) => roles.TakesWrites(roles.Subject) && roles.StatusOf(roles.Subject) is not null
        && roles.Others.All(other => roles.StatusOf(other) is { IsStandby: true });

    private static int RunPromote(CommandLine line)
    {
        var roles = new RegionRoles(line);
        KnownRegion region = roles.Subject;
        var tool = ToolCall.Of(line, [AcceptLoss], roles.Commands);
        tool = tool with { Request = tool.Request with { Fence = false } };
        Loss[] rivals = line.Has(NoFence.Name) ? [] : [.. LossesBeside(line, roles)];

        // A region that is open already seals only a former source that is not forgotten, and does not follow it.
        // An unknown address may be that of a silent region's load balancer.
        bool isSettled = roles.TakesWrites(region) && (roles.SourceOf(region) is { } old
            ? roles.StatusOf(old) is { IsStandby: true } : roles.Others.All(roles.Answers) && !line.Has(Via.Name));
        if (!line.Has(NoFence.Name) && roles.StatusOf(region) is not { IsSealed: true } && !isSettled)
        {
            string via = line.Value(Via.Name) ?? roles.AddressForStandbys(region);
            if (roles.StatusOf(region) is { State: StandbyState.Promoted } open && roles.SourceOf(region) is null && !line.Has(Via.Name))
            {
                throw new MachineException($"{region.Name} takes writes already. Its former source {open.Source} may be a forgotten "
                    + $"region. If that is to refuse writes, add {Via.Name} {via}.");
            }

            tool = tool with { Request = tool.Request with { Fence = true, Via = via } };
        }

        tool.Log.Step($">>> The region {roles.Describe(region)} is to take the writes.");
        line.ShowProgress("Promoting");
        var switches = new SwitchOperation(line, roles);
        KnownRegion[] decided = line.Has(NoFence.Name) ? [region] : [region, .. roles.Others];
        var catchUp = new PromotionCatchUp(line, roles, tool.Request);
        catchUp.Review(rivals);
        // Such a region needs no opening, but a switch may be about to seal it.
        if (roles.TakesWrites(region) && !tool.Request.DryRun) switches.Supersede(decided);
        var promotion = new PromoteCommand(tool.Request, tool.Log) { BeforeOpening = PrepareOpening };
        return Conclude(line, roles, catchUp.Finish(promotion.Run(roles.ClientPortOf(region))));

        bool PrepareOpening()
        {
            switches.Supersede(decided);
            if (!line.Has(NoFence.Name)) switches.RequireNoNewWriter();
            catchUp.BeforeOpening();
            return true;
        }
    }

    // Those that may have been promoted, and that the opening of the subject does not seal.
    private static KnownRegion[] SilentRivals(RegionRoles roles)
    {
        if (roles.TakesWrites(roles.Subject)) return [];
        KnownRegion[] silent = Array.FindAll(roles.Others, it => !roles.Answers(it));
        if (roles.StatusOf(roles.Subject) is { IsSealed: true } or { Successor.Length: > 0 }) return silent;
        if (roles.SourceOf(roles.Subject) is { } source) return Array.FindAll(silent, it => it != source);
        // The only silent region is the source behind an unknown address, unless the source may be a forgotten one.
        return silent is [_] && !roles.ForgottenProfiles().Any() ? [] : silent;
    }

    private static IEnumerable<Loss> LossesBeside(CommandLine line, RegionRoles roles)
    {
        foreach (KnownRegion rival in roles.Others.Where(other => roles.TakesWrites(other) && !roles.CanSeal(roles.Subject, other)))
            yield return LossBeside(rival, RiskBeside(line, roles, rival));
        foreach (KnownRegion silent in SilentRivals(roles))
        {
            yield return LossBeside(silent, $"The region {roles.Describe(silent)} does not answer, and will not be sealed. If it has been "
                + "promoted, two regions will take writes. That is safe only if it has not been, or if no client can write there.");
        }

        KnownRegion[] successors = roles.StatusOf(roles.Subject) is not { IsSealed: true } seal ? []
            : roles.SuccessorOf(roles.Subject, seal) is { } known ? [known] : roles.Others;
        foreach (KnownRegion standby in successors)
        {
            if (roles.TakesWrites(standby) || Array.Find(roles.NodesOf(standby), it => !roles.Answers(standby, it.Host)) is not { } node)
                continue;
            yield return LossBeside(standby, $"{node.Host} does not answer. A delayed order of the switch could still promote "
                + $"{standby.Name} through it, and then two regions would take writes. That is safe if that machine is down.");
        }

        Loss LossBeside(KnownRegion other, string risk) => new(LossCode.TwoSidesWrite, risk,
            $"{Beside.Name} {roles.LabelOf(other)}", line.Values(Beside.Name).Select(roles.Named).Contains(other));
    }

    // It throws if the operator has to choose between the two.
    private static string RiskBeside(CommandLine line, RegionRoles roles, KnownRegion rival)
    {
        KnownRegion region = roles.Subject;
        if (roles.StatusOf(region) is not { } status) throw new MachineException(LackOfShard(roles, region));
        string times = $"{DataTime(roles, region)} {DataTime(roles, rival)}";
        bool hasSourceRole = roles.SourceOf(region) is { } source
            && (source == rival || (roles.StatusOf(source) is { IsStandby: true } && roles.SourceOf(source) == rival));
        // Another standby of the source has been promoted. Only the operator knows whether that was a rehearsal.
        if (status is { IsSealed: false, State: not StandbyState.None } && !hasSourceRole
            && !(status.IsWritable && roles.SourceOf(rival) == region))
        {
            return $"The region {roles.Describe(rival)} takes writes too, and will not be sealed. {times} "
                + $"That is safe only if no client uses {rival.Name}, as after a rehearsal.";
        }

        string wayOn = status.IsSealed ? $"To finish the change of roles: {line.Typed($"switch {roles.LabelOf(rival)}")}"
            : $"{times} Each may have writes that the other lacks, so keep the one that clients use, and make a backup first.\n"
                + (status.IsWritable ? $"{NewCopy(line, roles, rival, region)}\n" : "") + NewCopy(line, roles, region, rival);
        throw new MachineException($"The region {roles.Describe(rival)} takes writes, and {region.Name} cannot seal it. "
            + $"If both are to take writes, add {NoFence.Name}.\n{wayOn}");
    }

    private static int RunStandby(CommandLine line)
    {
        if (line.Has(ListLost.Name) && line.Has(Replace.Name))
            throw MachineException.Usage($"{ListLost.Name} and {Replace.Name} are separate commands.");
        var roles = new RegionRoles(line);
        KnownRegion region = roles.Subject;
        var tool = ToolCall.Of(line, [Replace, NoKeep], roles.Commands);
        if (line.Has(ListLost.Name)) return tool.Run("lost", roles.ClientPortOf(NextSource(line, roles)), $"{roles.ClientPortOf(region)}");

        (string name, string address) = SourceToFollow(line, roles);
        tool.Log.Step($">>> The region {roles.Describe(region)} is to follow {name}.");
        if (line.Has(Replace.Name) && roles.Matching(line.Value(Of.Name) ?? NextSource(line, roles).Id) is [var source]
            && LaterWrites(roles, region, source) is { } loss) line.Warn(loss);
        line.ShowProgress("Copying");
        return tool.Run("standby", roles.NodeOf(region), address);
    }

    private static (string Name, string Address) SourceToFollow(CommandLine line, RegionRoles roles)
    {
        if (line.Value(Of.Name) is { } given)
        {
            if (roles.Matching(given) is [var named] && roles.StatusOf(named) is { IsStandby: true } or { IsSuperseded: true }
                && Array.FindAll(roles.Others, roles.TakesWrites) is [var present] && present != named)
            {
                throw new MachineException($"{present.Name} takes the writes in place of {named.Name}. "
                    + NewCopy(line, roles, roles.Subject, present));
            }

            // Advice has the address that the nodes have stored, and that machine may be down.
            if (Endpoint.TryParse(given, out Endpoint address) && !roles.Others.Any(it => it.Services.Exists(at => at.Host == given)))
            {
                return roles.OwnerOf(address) is { } owner && roles.Answers(owner) && !roles.Answers(owner, address.Host)
                    ? (roles.Describe(owner), roles.AddressForStandbys(owner)) : (given, given);
            }
        }

        KnownRegion source = NextSource(line, roles);
        if (line.Argument is null && !line.Has(Of.Name) && roles.TakesWrites(roles.Subject))
        {
            throw new MachineException($"Both {roles.Describe(roles.Subject)} and {roles.Describe(source)} take writes. "
                + $"Name the one that is to follow: {line.Typed("standby REGION")}");
        }

        return (roles.Describe(source), roles.AddressForStandbys(source));
    }

    private static KnownRegion NextSource(CommandLine line, RegionRoles roles)
    {
        if (line.Value(Of.Name) is { } name) return roles.Named(name);
        return Array.FindAll(roles.Others, roles.TakesWrites) switch
        {
            [var source] => source,
            [] => throw new MachineException($"No other region than {roles.Describe(roles.Subject)} answers and takes writes. "
                + $"REGION is the one that is to follow. See '{line.Typed("regions")}'."),
            _ => throw new MachineException($"Several regions take writes. Name the source with {Of.Name}."),
        };
    }
}
