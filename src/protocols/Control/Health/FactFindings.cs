using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>What is wrong with the facts of a cluster: nodes that wait for them, and registered readers that are gone.</summary>
public static class FactFindings
{
    /// <summary>The field of INFO of a primary whose region has restarted, and gets no answer from its standby.</summary>
    public const string AwaitsStandbyField = "facts_awaits_standby", MayBeSupersededField = "facts_may_be_superseded";

    /// <summary>The fields of INFO of a node that pauses applications, and of one that does so for the cluster tool.</summary>
    public const string AnyPauseField = "cluster_applications_paused", ToolPauseField = "cluster_paused_for_restore";

    private const long SilenceMs = 120_000;

    /// <summary>The command that ends that pause on all nodes.</summary>
    public static AdvisedCommand EndOfToolPause(CommandText commands, string address) =>
        commands.ForCluster("call", address, "cluster", "facts", "pause", "none").If(Precondition.Chosen);

    public static IEnumerable<Finding> Of(IReadOnlyList<ObservedNode> nodes, CommandText commands)
    {
        foreach (ObservedNode node in nodes.Where(static node => !node.AdmitsClients))
        {
            yield return Finding.Fault(FindingCode.AwaitsFacts, node.Address,
                $"{node.Address} has yet to compare its users with those of the cluster.", "It admits no clients.",
                "start the other nodes. If they are lost: " + commands.ForCluster("recover", node.Address).If(Precondition.GoneForGood));
        }

        foreach (ObservedNode node in nodes.Where(static node => node.Info["facts_inheriting"] == "1"))
        {
            yield return Finding.Fault(FindingCode.AwaitsFacts, node.Address,
                $"{node.Address} has slots, but has yet to take the role of its cluster.", "It serves no keys.",
                node.IsMember ? "wait until the other shards serve" : commands.ForCluster("durability", node.Address, "on"));
        }

        if (nodes.Where(static node => node.Info[AwaitsStandbyField] == "1").ToArray() is [var asking, ..] waiting)
        {
            yield return Finding.Fault(FindingCode.AwaitsStandby, Diagnosis.Addresses(waiting),
                "This region has restarted, and refuses writes until its standby says that it was not promoted.",
                "Otherwise both regions could take writes.", "restore the link to the standby. If you know that it was not promoted: "
                + commands.ForNode(asking.Host, asking.Port, "CLUSTER", "FACTS", "OPEN").If(Precondition.Chosen));
        }

        if (nodes.Where(static node => node.Info[ToolPauseField] == "1").ToArray() is [var pausing, ..] paused)
        {
            yield return Finding.Fault(FindingCode.ClientsPaused, Diagnosis.Addresses(paused),
                "Applications are paused until a restore of the cluster tool is complete.", "Their reads and writes wait.",
                "wait for that restore, or repeat it if it has stopped. To resume them with the data as it is: "
                + EndOfToolPause(commands, pausing.Address));
        }

        if (nodes.FirstOrDefault(static node => node.Serves && node.LogsChanges) is not { } first) yield break;
        RegisteredReader[] readers = [.. RegisteredReader.AllOf(first.Info)];
        foreach (RegisteredReader reader in readers.Where(static reader => reader.IdleMs > SilenceMs))
        {
            // The last one of its kind is the subject of another finding.
            bool isHidden = readers.Any(other => other.Kind == reader.Kind && other.IdleMs <= SilenceMs);
            yield return new Finding(isHidden ? Severity.Risk : Severity.Note, FindingCode.ReaderSilent, reader.Id,
                $"The {reader.Kind} {reader.Id} is registered, and has been unresponsive for {reader.IdleMs / 60_000} minutes.",
                "It gets no changes, and nodes that leave may have to wait for it.",
                "start it. If it is gone for good: "
                + commands.ForCluster("readers", first.Address, "remove", reader.Id).If(Precondition.GoneForGood, reader.Id));
        }
    }
}
