using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>What <c>check</c> and <c>doctor</c> show and find on a standby, and on a source that has one.</summary>
internal sealed class StandbyFindings(ClusterNode node, ClusterRequest request, ClusterLog log)
{
    /// <summary>Prints role and lag, and returns what is wrong. <paramref name="compares"/>: also what differs at the source.</summary>
    public List<Finding> Show(bool compares)
    {
        if (!StandbyGuard.RefusesWrites(node)) return compares ? [.. OfSource(), .. OfFormerSource(), .. OfUsers()] : OfSource();
        // One attempt: a shard that does not answer is reported by the other checks.
        if (!node.TryRequest(out Reply reply, out string fault, "CLUSTER", "STANDBY", "STATUS")
            || StandbyStatus.Of(name => reply.Find(name)?.Text) is not { } status)
        {
            return [Finding.Fault(FindingCode.StandbyStopped, "", $"This cluster refuses writes, and its lag is unknown: {fault}",
                "It neither follows nor can be promoted while a shard is missing.", "bring all its shards back")];
        }

        log.Step($">>> {log.Commands.Role(node.Address, status)}{(status.IsStandby ? $" {StandbyText.Lag(status)}" : "")}");
        List<Finding> findings = StandbyText.Trouble(node.Address, status, log.Commands) is { } trouble ? [trouble] : [];
        if (compares && status.IsStandby) findings.AddRange(Differences(request.From ?? status.Source));
        return findings;
    }

    private List<Finding> OfSource()
    {
        if (!node.TryRequest(out Reply info, out _, "INFO", "changes") || !LagCommand.HasStandby(info.Text)) return [];
        log.Step($">>> This cluster has a standby. {StandbyText.Lag(SourceFindings.StatusOf(new InfoFields(info.Text)))}. "
            + $"On the standby, {log.Commands.Doctor} compares the two sides.");
        return SourceFindings.Trouble(new InfoFields(info.Text), log.Commands) is { } trouble ? [trouble] : [];
    }

    private IEnumerable<Finding> OfUsers() =>
        RegisteredReader.AllOf(Info(node)).All(static reader => reader.IsBackup) ? [] : RevocationFindings.Of(node, log.Commands);

    private static InfoFields Info(ClusterNode of) =>
        new(of.TryRequest(out Reply info, out _, "INFO", "standby", "changes", "facts") ? info.Text : "");

    // A takeover gives it a new stream. The promoted cluster has the same identity, and may have got the address.
    private static bool IsFormerSource(InfoFields other, InfoFields own) => other["changes_stream"] == own["standby_source_stream"]
        || (other["facts_identity"] == own["standby_source_identity"] && other["changes_stream"] != own["changes_stream"]);

    private static InfoFields[] NodesOf(ClusterNode of) =>
        of.TryRequest(out Reply nodes, out _, "CLUSTER", "STANDBY", "NODES") ? Side.NodesIn(nodes) : [];

    private ClusterNode? Connect(string address, ClusterLog quiet) => !Endpoint.TryParse(address, out Endpoint endpoint) ? null
        : ClusterNode.Connect(endpoint, quiet, request.FromCredentials.Password is null ? request.Credentials : request.FromCredentials);

    // A fence that is pending has a finding of its own.
    private IEnumerable<Finding> OfFormerSource()
    {
        if (StandbyGuard.StateOf(node) != StandbyState.Promoted || (Info(node) is var own && own["standby_fence_pending"] != "0"))
            yield break;
        string address = request.From ?? own["standby_source"]!;
        using ClusterNode? old = Connect(address, ClusterLog.Quiet());
        if (old is null || (Info(old) is var other && !IsFormerSource(other, own))) yield break;
        // The address may lead to a spare, which has no state of its own.
        if (other["facts_role"] is not (null or "none" or "promoted") || StandbyGuard.RefusesWrites(old)) yield break;
        yield return Finding.Risk(FindingCode.TwoSidesWrite, "", $"This cluster was promoted, and its former source {address} is open too.",
            "Each side gets writes that the other lacks.",
            "unless that was a rehearsal, seal the old side: "
            + log.Commands.ForCluster("promote", node.Address, log.Option("fence")).If(Precondition.Chosen));
    }

    private IEnumerable<Finding> Differences(string address)
    {
        ClusterLog quiet = ClusterLog.Quiet();
        using ClusterNode? source = Connect(address, quiet);
        string fault = quiet.Report.Errors is [var first, ..] ? $"{first}".ReplaceLineEndings(" ") : $"'{address}' is no address";
        if (source is null || SideComparison.Of(node, source, out fault) is not { } difference)
        {
            log.Warn($"*** Users, options and versions are not compared with those of the source: {fault}. "
                + "For another address or other credentials, "
                + $"add {log.Option("from")}, {log.Option("from-user")} or {log.Option("from-pass")}.");
            yield break;
        }

        foreach (Finding finding in SideFindings.OfMembers(NodesOf(node)).Concat(SideFindings.OfLibraries(NodesOf(source))))
            yield return finding;
        if (difference.UserNames.Length > 0) yield return difference.UsersFinding;
        if (difference.OptionNames.Length > 0) yield return difference.OptionsFinding;
        if (difference.StandbyVersion < difference.SourceVersion) yield return difference.VersionsFinding;
        if (difference.IsStandbyNewer)
            log.Note($"*** The source has Hexad {difference.SourceVersion}. Upgrade it to {difference.StandbyVersion} before a switch.");
    }
}
