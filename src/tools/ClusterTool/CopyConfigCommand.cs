using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>copy-config host:port — gives all nodes the users and the shared options of this one. It can be repeated.</summary>
public sealed class CopyConfigCommand(ClusterRequest request, ClusterLog log)
{
    /// <summary>Warns if a node that joins differs from a member. Other servers have other defaults, which doctor knows.</summary>
    public static void WarnOfDifference(ClusterNode added, ClusterNode member, ClusterLog log)
    {
        if (!member.IsHexad() || !added.IsHexad() || FactsCommands.SharesSettings(member)) return;
        if (ConfigDifference.Of(added, member, out string fault) is not { } difference)
        {
            log.Note($"*** The users and options of {added.Address} are not compared with those of the cluster: {fault}");
        }
        else if (!difference.IsEmpty)
        {
            log.Warn($"[WARNING] {added.Address} differs from {member.Address} ({difference.Text}). "
                + $"When it has joined, this copies them to all nodes: {log.Commands.Tool($"copy-config {member.Address}")}");
        }
    }

    /// <summary>Runs the command; returns the exit code, which is 1 if a node still differs.</summary>
    public int Run(Endpoint endpoint)
    {
        // A shared primary-port would lead to any node, also to one that has missed the deletion of a user.
        using ClusterMap? map = ClusterMap.From(ClusterNode.Load(endpoint, log, request.Credentials), log, request.Credentials);
        if (map is null) return 1;
        ClusterNode model = map.Nodes[0];
        List<PlanStep> steps = [];
        List<string> left = [.. map.Missing.Select(view => $"A node is left out. {map.WhyMissing(view, log.Commands)}")];
        foreach (ClusterNode node in map.Nodes.Skip(1))
        {
            if (ConfigDifference.Of(node, model, out string fault) is not { } difference)
            {
                log.Bad($"[ERR] {node.Address} cannot be compared with {model.Address}: {fault}\nNothing was changed.");
                return 1;
            }

            if (difference.OwnPaths.Length > 0)
                log.Note($"*** {node.Address} keeps its own {string.Join(", ", difference.OwnPaths)}. To change a path, use CONFIG SET.");
            if (difference.OtherOptions.Length > 0)
                left.Add($"{node.Address} has options that cannot be copied: {string.Join(", ", difference.OtherOptions)}.");
            if ((difference with { OtherOptions = [] }) is not { IsEmpty: false } copied) continue;
            steps.Add(new PlanStep("copy-config", $"Change {node.Address} ({copied.Changes})", () => Copy(node, copied))
            {
                Facts = [("node", node.Address), ("id", node.Id)],
            });
        }

        foreach (PlanStep step in steps) log.Line(step.Text);
        string? question = steps.Count == 0 ? null : $"Give these nodes the users and options of {model.Address}, and no other users?";
        int exitCode = new PlanRun(request, log).Run(new Plan(steps) { Question = question, IsShown = true });
        foreach (string problem in left) log.Bad($"[ERR] {problem}");
        if (exitCode != 0 || left.Count > 0) return 1;
        if (request.DryRun) return 0;
        log.Good($"[OK] All nodes have the users and shared options of {model.Address}.");
        if (steps.Count > 0) log.Note("*** A restart reads files and arguments: change them too, or run CONFIG REWRITE and ACL SAVE.");
        return 0;
    }

    // The options come first, since requirepass changes the default user.
    private static bool Copy(ClusterNode node, ConfigDifference difference)
    {
        string[] pairs = [.. difference.Options.SelectMany(static option => (string[])[option.Key, option.Value])];
        // With shared settings, one call cannot have both shared options and others.
        return (pairs.Length == 0
                || pairs.Chunk(FactsCommands.SharesSettings(node) ? 2 : pairs.Length).All(some => node.Do(["CONFIG", "SET", .. some])))
            && difference.UsersToSet.All(line =>
                node.Do(["ACL", "SETUSER", ConfigDifference.NameIn(line), "reset", .. line.Split(' ')[2..]]))
            && (difference.SurplusUsers.Length == 0 || node.Do(["ACL", "DELUSER", .. difference.SurplusUsers]));
    }
}
