using System;
using System.Linq;
using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Machines;

/// <summary>Carries a <see cref="RebuildPlan"/> out, between the formation of the cluster and the opening of its ports.</summary>
internal sealed class Rebuilder(MachineDirectory machine)
{
    private const int FirstPauseMs = 2000, LongestPauseMs = 120_000, ImportTimeoutMs = 30_000;

    private int _pauseMs = FirstPauseMs;
    private long _nextAttemptMs;

    /// <summary>Whether an attempt has failed recently. Each downloads the backup again.</summary>
    public bool IsPausing => Ambient.NowMs < _nextAttemptMs;

    /// <summary>Can be repeated after any failure or interruption.</summary>
    public void Run(RebuildPlan plan, ClusterLog log)
    {
        using var node = new NodeSession(machine, machine.Nodes);
        try
        {
            // The manager's machine removes the note once it is a member.
            OperationNotes.Store(machine, node, ofOtherRegions: []);
            if (plan.Stage != RebuildStage.Admitting) plan = Copy(plan, node, log);
            Admit(plan, node);
            StartupOptions.Forget(machine);
            plan.Finish(machine);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            _nextAttemptMs = Ambient.NowMs + _pauseMs;
            _pauseMs = Math.Min(2 * _pauseMs, LongestPauseMs);
            throw new MachineException($"The backup is not restored yet. {e.Message.TrimEnd('.')}. {RebuildPlan.WayOut}");
        }
    }

    private static InheritedSettings Inherit(byte[] saved, NodeSession node) =>
        new(saved, node.Call("CLUSTER", "SETTINGS", "EXPORT").Bytes);

    private RebuildPlan Copy(RebuildPlan plan, NodeSession node, ClusterLog log)
    {
        bool isRepeated = plan.Stage == RebuildStage.Copying;
        if (!isRepeated)
        {
            if (plan.Ports.Length > 0) node.Facts.Update(ClientPorts.Entry, _ => plan.Ports);
            // They are from the operator's file.
            if (S3Store.IsAddress(plan.Point.Place)) SavedKeys.Add(node, KeyRing.Read(machine.SecretFile(BackupTarget.KeySecret)));
            if (plan.Settings is { } saved) Import(Inherit(saved, node).WhileRestoring(), node);
            plan = plan.Advance(machine, RebuildStage.Copying);
        }

        var request = new ClusterRequest
        {
            Command = "restore",
            Arguments = [$"{node.Node}", plan.Point.Place],
            Credentials = machine.Login,
            Yes = true,
            Replace = isRepeated,
            Theft = TheftRecord.Of(machine),
            Bucket = (S3Store.IsAddress(plan.Point.Place) ? BackupTarget.StoredOptions(machine) : null) ?? new BucketOptions(),
        };
        if (new WholeRestore(request, log).Run(node.Node, plan.Point) is { } error) throw new MachineException(error.Line);
        // No client has been admitted, so a hold is that of an attempt which was killed.
        if (isRepeated && new GoalStore(node.Node, machine.Login, log.Commands).ReleaseHolds() is not null)
            log.Warn("*** An earlier attempt may still hold the slots in place. That expires within three minutes.");
        return plan.Advance(machine, RebuildStage.Admitting);
    }

    private void Admit(RebuildPlan plan, NodeSession node)
    {
        if (plan.Settings is { } saved) Import(Inherit(saved, node).Afterwards(plan.HasNewPassword), node);
        else node.Call(["ACL", "SETUSER", "default", .. machine.AcceptedSecrets(MachineSecrets.Password).Select(static it => ">" + it)]);
    }

    private void Import(byte[] settings, NodeSession session)
    {
        using ClusterNode node = NodeLoader.LoadAny(session.Node, machine.Login, out ClusterError? error)
            ?? throw new MachineException(error!.Line);
        node.SetTimeout(ImportTimeoutMs);
        if (node.CallAll([["CLUSTER"u8.ToArray(), "SETTINGS"u8.ToArray(), "IMPORT"u8.ToArray(), settings]]) is null)
            throw new MachineException(node.TakeError()!.Line);
    }
}
