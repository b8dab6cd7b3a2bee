using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Life;

/// <summary>
/// Reads the commands that a tool prints. They run as printed, with their own login and TLS options. The operator adds only what no tool
/// can know: the placeholders, and whether a condition such as "if it is gone for good" holds. Findings have their commands as values.
/// A refusal is only text, since it may be the error of a node.
/// </summary>
internal sealed partial class Advice(HandRunLife life)
{
    private const string Until = "--cluster-until";

    public static string[] Split(string line) => [.. QuotedText.Split(line)!.Select(Encoding.UTF8.GetString)];

    /// <summary>What <c>doctor</c> has found, or why it could not look.</summary>
    public static string Findings(string output) => PrintedFinding.AllIn(output) is [_, ..] findings
        ? string.Join('\n', findings.Select(static found => $"{found.Problem} {found.Remedy}")) : output;

    /// <summary>Adds the option that a refusal names; null if there is none.</summary>
    public string[]? Amend(string[] arguments, string error)
    {
        if (arguments.Contains("restore") && ChoosePosition(arguments, error) is { } position)
        {
            if (arguments.Contains("latest")) return [.. arguments.Select(word => word == "latest" ? position : word)];
            if (!arguments.Contains(Until)) return [.. arguments.Where(static word => word != "--cluster-before-flush"), Until, position];
        }

        string flag = Flag().Match(error).Groups[1].Value;
        return flag.Length > 0 && !arguments.Contains(flag) ? [.. arguments, flag] : null;
    }

    /// <summary>The side of the first address in a command.</summary>
    public Side? SideOf(string[] arguments) =>
        arguments.SelectMany(word => ((Side[])[life.Source, life.Standby]).Where(side => side.Has(word))).FirstOrDefault();

    public IEnumerable<string[]> CommandsIn(Side side, string text)
    {
        IEnumerable<PrintedCommand> commands = PrintedFinding.AllIn(text) is [_, ..] findings
            ? findings.SelectMany(static found => found.Commands) : PrintedCommand.AllInProse(PrintedFinding.ProseOf(text));
        foreach (PrintedCommand command in commands.DistinctBy(static command => command.Text).Where(command => Applies(side, command)))
        {
            if (command.Fill(placeholder => ValueOf(side, placeholder)) is ["cli", .. var arguments])
                yield return ["--no-auth-warning", .. arguments.Select(argument => WithLocalPath(side, argument))];
        }
    }

    /// <summary>Does what a finding advises in words, apart from starting nodes and waiting.</summary>
    public void FollowProse(string text)
    {
        // The ledger has the writes that a standby gives up for its new copy, so nobody needs that file.
        foreach (Match kept in KeptRegion().Matches(text))
            life.Machines.FirstOrDefault(machine => machine.Folder == kept.Groups[1].Value)?.Delete(kept.Groups[2].Value);
        if (!PrintedFinding.AllIn(text).Any(static found => found is { Code: FindingCode.SidesDiffer, Subject: "libraries" })) return;
        foreach (Reply library in life.Source.Machines.SelectMany(it => life.Call(it.Endpoint, "FUNCTION", "LIST", "WITHCODE").Elements))
            life.Call(life.Source.Balancer, "FUNCTION", "LOAD", "REPLACE", library.Find("library_code")!.Text);
    }

    // A rehearsal takes the latest of those that are offered, and a repair the last before the accident.
    private string? ChoosePosition(string[] arguments, string error)
    {
        long wantedMs = SideOf(arguments) is null ? long.MaxValue : life.Episode.AccidentMs + (2 * Ledger.SkewedClockErrorMs);
        return error.Contains($"{Until} TIME") ? "latest" : Position().Matches(error).Select(static match => match.Groups[1].Value)
            .Order(StringComparer.Ordinal).LastOrDefault(position => long.Parse(position.Split('-')[0]) <= wantedMs);
    }

    private bool Applies(Side side, PrintedCommand command)
    {
        if (command.Condition == Precondition.Chosen) return false;
        switch ((string[])[command.Verb, .. command.Arguments])
        {
            // The operator decides on the roles, and on what to overwrite. The backup is a service.
            case ["promote" or "switch" or "lost" or "backup" or "create", ..] or ["durability", _, "off"]:
            case ["restore", .., "--cluster-replace"]:
                return false;
            case ["del-node", _, string node, ..]:
                return IsGone(side, node);
            case ["readers", _, "remove", string id]:
                return side != life.Source || !life.Backup.HasId(id);
            case ["recover", ..] when command.Placeholders.Contains(Placeholder.NewNode):
                return side.Members().Any(member => IsGone(side, member.Id));
            case ["standby", .., "--cluster-replace"]:
                life.Check(() => ClusterLife.Require(life.Episode.Has(Events.HistoryEnded), Rule.NoDestruction,
                    "the standby needs a new copy, which nobody has accepted"));
                return true;
            default:
                // "If you cannot wait", a transaction can be ended by hand.
                return command is not { Verb: "CLUSTER", Arguments: ["TRANSACTIONS", ..] };
        }
    }

    private bool IsGone(Side side, string node) => side.Machines.All(machine =>
        $"{machine}" != node && life.Call(machine.Endpoint, "CLUSTER", "MYID") is { IsError: false } id && id.Text != node);

    private string? ValueOf(Side side, Placeholder placeholder) => placeholder switch
    {
        Placeholder.Password => Settings.Password,
        Placeholder.NewNode => $"{side.Spare()}",
        Placeholder.StandbyNode => $"{life.Standby.Any}",
        Placeholder.SourceNode => $"{life.Source.Any}",
        Placeholder.SourceAddress => $"{life.Source}",
        Placeholder.Backup or Placeholder.Folder => life.Backup.Folder,
        _ => null,
    };

    private string WithLocalPath(Side side, string argument) =>
        side.Machines.FirstOrDefault(machine => argument.StartsWith($"{machine.Folder}/")) is { } owner
            ? MoveAway(owner, argument) : argument;

    // A file that a node has kept moves to the operator's machine.
    private string MoveAway(Machine machine, string path)
    {
        string name = Path.GetRelativePath(machine.Folder, path), moved = $"{life.World.Folder}/{Path.GetFileName(path)}";
        if (machine.Read(name) is { } content) Files.WriteAllBytes(moved, content);
        machine.Delete(name);
        return moved;
    }

    [GeneratedRegex(@"(?:[Aa]dd|again with) (--cluster-[a-z-]+)[.,]")]
    private static partial Regex Flag();

    [GeneratedRegex(@"new copy in (\S+)/(kept-region-\S+\.rdb)")]
    private static partial Regex KeptRegion();

    [GeneratedRegex(@"--cluster-until (\d+-\d+)")]
    private static partial Regex Position();
}
