using System;
using System.Linq;

using Hexad.Client;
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
    private static readonly Flag AcceptGap = new("--accept-gap", "", "Goes on although a backup lacks changes of the former source");
    private static readonly Flag AcceptLoss = new("--accept-loss", "", "Goes on although slots lack their first copy");
    private static readonly Flag NoFence = new("--no-fence", "", "Lets the former source go on taking writes, as for a rehearsal");
    private static readonly Flag Replace = new("--replace", "", "Deletes all its keys first, for a new copy");
    private static readonly Flag Of = new(MachineVerbs.Of, "REGION|HOST:PORT", "Its source (default: the region that takes the writes)");
    private static readonly Flag ListLost = new(MachineVerbs.ListLost, "", "Only lists its writes that the promoted region lacks");

    public static readonly MachineCommand Switch = new(MachineVerbs.Switch, Argument, $"""
        Moves the writes to a standby region, without loss. Its source becomes the standby. After an interruption, repeat the command.
        {WhichRegion}
        """, [Via, AcceptGap, ToolCall.Patience, .. ToolCall.Flags], RunSwitch)
    { Example = "west --dry-run\nwest" };

    public static readonly MachineCommand Promote = new(MachineVerbs.Promote, Argument, $"""
        Lets a standby region take the writes after its source is lost. It first shows which writes it may lack.
        The former source is made to refuse writes as soon as it can be reached.
        {WhichRegion}
        """, [AcceptLoss, NoFence, Via, ToolCall.Patience, .. ToolCall.Flags], RunPromote)
    { Example = "--dry-run\nwest" };

    public static readonly MachineCommand Standby = new(MachineVerbs.Standby, Argument, $"""
        Makes a region a standby again, as after a promotion. 'hexad init --standby-of' sets up a new one.
        {WhichRegion}
        """, [ListLost, Replace, Of, ToolCall.Patience, .. ToolCall.Flags], RunStandby)
    { Example = "east --list-lost\neast --replace" };

    private static int RunSwitch(CommandLine line)
    {
        var roles = new RegionRoles(line);
        KnownRegion next = roles.Subject;
        if (roles.Others is []) throw new MachineException("There is no other region. 'hexad init --standby-of' sets one up.");
        var tool = ToolCall.Of(line, [AcceptGap], roles.Commands);
        Endpoint entrance = roles.ClientPortOf(next);
        if (HasAllWrites(roles))
        {
            line.Report.Results.Add([("writes", $"{entrance}")]);
            tool.Log.Good($"[OK] The region {roles.Describe(next)} takes the writes already. Nothing was changed.");
            if (line.Argument is null) line.Print($"To move them away: {line.Typed($"switch {roles.LabelOf(roles.Others[0])}")}");
            return 0;
        }

        KnownRegion former = roles.SourceOf(next)
            ?? throw new MachineException($"The source of {next.Name} is not known. See '{line.Typed("status")}' in that region.");
        if (!roles.Answers(former))
        {
            throw new MachineException($"A switch needs both regions, and {roles.Describe(former)} does not answer. "
                + (roles.TakesWrites(next) ? $"{next.Name} takes writes already."
                    : $"If it is lost: {line.Typed($"promote {roles.LabelOf(next)}")}"));
        }

        tool.Log.Step($">>> The writes are to move from {roles.Describe(former)} to {roles.Describe(next)}.");
        line.ShowProgress("Switching");
        tool = tool with { Request = tool.Request with { Via = line.Value(Via.Name) ?? roles.AddressForStandbys(next) } };
        return tool.Run("switch", roles.ClientPortOf(former), $"{entrance}");
    }

    // Whether nothing is left of a switch to the region.
    private static bool HasAllWrites(RegionRoles roles) => roles.TakesWrites(roles.Subject) && roles.StatusOf(roles.Subject) is not null
        && roles.Others.All(other => roles.StatusOf(other) is { IsStandby: true });

    private static int RunPromote(CommandLine line)
    {
        var roles = new RegionRoles(line);
        KnownRegion region = roles.Subject;
        var tool = ToolCall.Of(line, [AcceptLoss], roles.Commands);
        // A source that is opened amid a switch has no former source, and one whose standbys follow it has nothing to seal.
        bool isSettled = roles.Others is not [] && HasAllWrites(roles);
        if (!line.Has(NoFence.Name) && roles.StatusOf(region) is not { IsSealed: true } && !isSettled)
        {
            string via = line.Value(Via.Name) ?? roles.AddressForStandbys(region);
            tool = tool with { Request = tool.Request with { Fence = true, Via = via } };
        }

        tool.Log.Step($">>> The region {roles.Describe(region)} is to take the writes.");
        if (roles.StatusOf(region) is { IsStandby: true } && roles.SourceOf(region) is { } source
            && roles.StatusOf(source) is { IsWritable: true })
        {
            tool.Log.Warn($"[WARNING] {source.Name} still serves. This loses nothing: {line.Typed($"switch {roles.LabelOf(region)}")}");
        }

        line.ShowProgress("Promoting");
        return tool.Run("promote", roles.ClientPortOf(region));
    }

    private static int RunStandby(CommandLine line)
    {
        if (line.Has(ListLost.Name) && line.Has(Replace.Name))
            throw MachineException.Usage($"{ListLost.Name} and {Replace.Name} are separate commands.");
        var roles = new RegionRoles(line);
        KnownRegion region = roles.Subject;
        var tool = ToolCall.Of(line, [Replace], roles.Commands);
        if (line.Has(ListLost.Name)) return tool.Run("lost", roles.ClientPortOf(NextSource(line, roles)), $"{roles.ClientPortOf(region)}");

        (string name, string address) = SourceToFollow(line, roles);
        tool.Log.Step($">>> The region {roles.Describe(region)} is to follow {name}.");
        line.ShowProgress("Copying");
        return tool.Run("standby", roles.NodeOf(region), address);
    }

    private static (string Name, string Address) SourceToFollow(CommandLine line, RegionRoles roles)
    {
        if (line.Value(Of.Name) is { } given && roles.Matching(given) is [] && Endpoint.TryParse(given, out Endpoint address))
        {
            // Advice has the address that the nodes have stored, and that machine may be down.
            KnownRegion? owner = Array.Find(roles.Others, other => other.Services.Exists(at => at.Host == address.Host));
            return owner is not null && roles.Answers(owner) ? (roles.Describe(owner), roles.AddressForStandbys(owner)) : (given, given);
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
        if (line.Value(Of.Name) is { } name) return roles.Named(roles.Matching(name) is [] ? MachineVerbs.HostOf(name) : name);
        return Array.FindAll(roles.Others, roles.TakesWrites) switch
        {
            [var source] => source,
            [] => throw new MachineException($"No other region than {roles.Describe(roles.Subject)} answers and takes writes. "
                + $"Name the one that is to follow, from '{line.Typed("regions")}'."),
            _ => throw new MachineException($"Several regions take writes. Name the source with {Of.Name}."),
        };
    }
}
