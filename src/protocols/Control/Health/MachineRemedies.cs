using System.Linq;

namespace Hexad.Control;

/// <summary>The remedies for a cluster of <c>hexad create</c>, whose operator handles machines instead of nodes.</summary>
internal sealed class MachineRemedies(ObservedCluster cluster, CommandText commands)
{
    private Remedy Join => "Let another machine join. To print a token for that: " + commands.ForMachine("token").If(Precondition.Chosen);

    /// <summary>Null if such a cluster has no verb of its own for the finding.</summary>
    public Remedy? Of(Finding found) => found.Code switch
    {
        FindingCode.MachineAbsent or FindingCode.NodeAbsent => OfAbsence(found),
        FindingCode.OneCopy or FindingCode.NoReplica or FindingCode.EmptyPrimary => Wait,
        FindingCode.UnevenPrimaries => "Wait. The manager evens that out when the nodes have been healthy for long enough.",
        FindingCode.ManagerWaits when cluster.Manager!.Reason == WaitReason.Returned => "Wait. By default, that takes ten minutes.",
        FindingCode.OutageRisk when cluster.Manager?.Phase != ManagerPhase.Idle => Wait,
        FindingCode.OutageRisk or FindingCode.FewVoters when found.Remedy.Advises("add-node") => Join,
        FindingCode.MemoryFull when ClientBuffers.AreOnlyShortage(SubjectOf(found)) => found.Remedy,
        FindingCode.MemoryFull when cluster.IsSingleShard =>
            "Delete keys. Or give each machine more memory, one at a time, and then: " + RaiseLimit,
        FindingCode.MemoryFull when GroupLoad.FillingMemoryOf(SubjectOf(found)) is { } filling =>
            $"{filling.Advice} Or, if the machines have this much for each of their nodes: " + RaiseLimit,
        FindingCode.MemoryFull => Join + ". Or delete keys. Or, if the machines have this much for each of their nodes: " + RaiseLimit,
        FindingCode.NoBackup => commands.ForMachine("backup", Placeholder.Bucket).If(Precondition.Chosen),
        FindingCode.ManagerAbsent => "Run this on each machine: " + commands.ForMachine("service", "start").If(Precondition.Persists),
        _ => commands.UsesVerbs ? WithoutClusterTool(found) : null,
    };

    private Remedy? WithoutClusterTool(Finding found) => found.Code switch
    {
        // The verb needs no pause of the manager.
        FindingCode.UnevenKeys or FindingCode.UnevenMemory => found.Remedy,
        FindingCode.UserDiffers when found.Remedy.Advises("copy-config") =>
            "Look again, since a change may be under way. If shared settings have been switched off: "
            + commands.ForMachine(MachineVerbs.Manager, "on").If(Precondition.Chosen),
        _ => null,
    };

    private ObservedNode SubjectOf(Finding found) => cluster.Nodes.First(node => node.Address == found.Subject);

    private AdvisedCommand RaiseLimit => commands.ForMachine("scale", "--node-memory", Placeholder.Size).If(Precondition.Chosen);

    private Remedy Wait => "Wait for the manager: " + commands.ForMachine("status", "--wait");

    private Remedy OfAbsence(Finding found)
    {
        Remedy recover = commands.ForCluster("recover", cluster.Any).If(Precondition.GoneForGood, found.Subject);
        string? host = cluster.Missing.FirstOrDefault(view => view.Host == found.Subject || view.Address == found.Subject)?.Host;
        if (host is null) return found.Remedy.Advises("recover") ? "If its files are lost: " + recover : Wait;
        AdvisedCommand start = CommandText.Plain.ForMachine("service", "start").If(Precondition.Persists) with { Machine = host };
        return "Run '" + start + $"' on {host}. If that machine is gone for good" + (found.Remedy.Advises("recover") ? ": " + recover
            : ", let another one join, and then: " + commands.ForMachine("drain", host, "--lost").If(Precondition.GoneForGood, host));
    }
}
