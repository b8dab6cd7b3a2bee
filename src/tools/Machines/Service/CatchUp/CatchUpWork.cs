// no stage ─▶ keys ─▶ users ─▶ done
//
// The first stage is stored when the record has taken the pause over from the nodes. Each stage can be repeated.
// The users are also tried before the keys, so that revocations hold during a long copy, and after one that fails.

using System;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Reconciling;

namespace Hexad.Machines;

/// <summary>The work of a recovery or a promotion that catches up, in a service or in a terminal.</summary>
internal sealed class CatchUpWork(OperationContext context, Func<BucketOptions> access)
{
    private const string KeysStage = "keys", UsersStage = "users";
    private const int InterruptionsOfFailover = 2, ServeMs = 60_000, PollMs = 1000;

    private readonly CatchUpOrder _order = CatchUpOrder.In(context.Operation);
    private readonly MachineDirectory _machine = context.Machine;
    private readonly ClusterLog _log = context.Log;

    private ClusterRequest Request => new() { Command = "restore", Credentials = _machine.Login, Yes = true };

    /// <summary>Runs with the machine's own key and login.</summary>
    public static int Run(OperationContext context)
    {
        context.Operation.RequireSignature(context.Machine);
        bool isPromotion = context.Operation.Kind == OperationKind.Promotion;
        return new CatchUpWork(context, () => Access() ?? throw BackupTarget.MissingLogin()).Run();

        BucketOptions? Access() => isPromotion ? SourceBucket.StoredOptions(context.Machine) : BackupTarget.StoredOptions(context.Machine);
    }

    public int Run()
    {
        using NodeSession node = NodeSession.ToCluster(_machine);
        try
        {
            TakeOverPause(node);
            if (context.Operation.Stage == KeysStage) TryCopyUsers(node);
            if (context.Operation.Stage == KeysStage && ManagerGuard.HoldSlots(node.Node, Request, _log, () => CopyKeys(node)) != 0)
                return 1;
            context.Store(UsersStage);
            NoteResult(node);
            CopyUsers(node);
        }
        catch (OperationCanceledException) when (context.Cancellation.IsCancellationRequested)
        {
            if (context.Operation.Stage == "") PendingCatchUp.End(_machine, NodeSession.AllNodesOf(_machine));
            return 1;
        }

        _log.Good($"[OK] The cluster has caught up with {_order.Newest.Title}, until {_log.Commands.Time(_order.Stamp)}.");
        return 0;
    }

    private void TakeOverPause(NodeSession node)
    {
        bool hasBegun = context.Operation.Stage != "";
        if (hasBegun && context.Operation.Pause != PauseStage.All) throw Divergence();
        ClientPausing.Begin(context);
        using ClusterMap map = AwaitShards(node);
        bool isUntouched = hasBegun || IsAtOrderedPosition(PrimariesOf(map));
        if (isUntouched && !hasBegun) context.Store(KeysStage, (CatchUpOrder.UsersDigestName, NewerUsers.DigestAt(node)));
        PendingCatchUp.End(_machine, map.Nodes.Select(static it => it.Endpoint));
        if (!isUntouched) throw Divergence();
    }

    // In the same era there was no takeover: the shard has gone on by itself, with all its writes.
    private bool IsAtOrderedPosition(ClusterNode[] primaries) =>
        PendingCatchUp.IsPausing(_machine, [.. primaries.Select(static it => it.Endpoint)])
        && primaries.Where(it => it.Slots.Overlaps(_order.Copy.Slots.Bits)).All(it => CopyPosition.Of(it.Observe()).Era != _order.Copy.Era);

    private MachineException Divergence() =>
        new($"The cluster may have taken writes since the comparison, which a catch-up would undo. {_order.LateAdvice(_log.Commands)}");

    private static ClusterNode[] PrimariesOf(ClusterMap map) => [.. map.Masters.Where(static master => master.Slots.Count > 0)];

    private ClusterMap AwaitShards(NodeSession node)
    {
        for (long deadlineMs = Ambient.NowMs + ServeMs; Ambient.NowMs < deadlineMs; Ambient.Sleep(PollMs))
        {
            context.RequireOwnership();
            if (RestoreCheckpoint.ViewsOf(node) is []) continue;
            ClusterMap? map = ClusterMap.Load(node.Node, _machine.Login, out _, skips: PausedNodes.IsLost);
            if (map is not null && !map.Owners().Contains(null)) return map;
            map?.Dispose();
        }

        throw new MachineException("The catch-up needs all shards, and one does not serve.");
    }

    private void TryCopyUsers(NodeSession node)
    {
        try
        {
            CopyUsers(node);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            _log.Warn($"*** The users are still the older ones, and are tried again after the keys: {e.Message}");
        }
    }

    private void CopyUsers(NodeSession node)
    {
        if (context.Operation[CatchUpOrder.UsersDigestName] is not { } digest) return;
        new NewerUsers(_machine, _order, access, _log).CopyTo(node, digest, RequirePermission);
        context.Store(context.Operation.Stage, (CatchUpOrder.UsersDigestName, null));
    }

    private int CopyKeys(NodeSession node)
    {
        for (var retries = new Retries(); ; retries.Wait())
        {
            using ClusterMap map = AwaitShards(node);
            if (retries.InterruptionCount >= InterruptionsOfFailover) RequireReplicas(map, node);
            var mirror = new SlotMirror(Request, map, _order.Copy.Slots, _log)
            {
                BeforeWrite = RequirePermission,
                Cursor = RestoreOrder.ProgressIn(context.Operation).Cursor,
                AfterPart = cursor => context.Store(KeysStage, RestoreOrder.ArgumentOf(cursor)),
            };
            if (Await(Ambient.Start(() => TryCopy(map, mirror)))) return 0;
            // All shards served when it began, so each attempt counts.
            if (!mirror.WasInterrupted || !retries.AllowAnother(hasWritten: true)) return 1;
            _log.Step(">>> The catch-up continues when all shards serve...");
        }
    }

    // Only the operator can end this refusal, and applications wait meanwhile.
    private void RequireReplicas(ClusterMap map, NodeSession node)
    {
        const string Option = "min-replicas-to-write";
        long? needed = InfoFields.NumberIn(node.Call("CONFIG", "GET", Option).Find(Option)?.Text ?? "");
        if (!PrimariesOf(map).Any(it => it.Observe().Info.Number("min_slaves_good_slaves") < needed)) return;
        throw new MachineException($"The catch-up cannot write, because of {Option}. Replace a lost machine, "
            + $"or accept fewer copies for now: {_log.Commands.Program("cli")} config set {Option} 0");
    }

    // A download does not notice a cancellation. It ends with the process, and no write can follow it.
    private bool Await(Task<bool> copying)
    {
        while (!Ambient.Wait(copying, PollMs)) context.Cancellation.ThrowIfCancellationRequested();
        return Ambient.ResultOf(copying);
    }

    private bool TryCopy(ClusterMap map, SlotMirror mirror)
    {
        foreach (ClusterNode each in map.Nodes)
        {
            each.ReportTo(_log);
            each.SetTimeout(Request.TimeoutMs);
        }

        if (!context.TryFence(PrimariesOf(map))) return false;
        DataSource source = _order.Newest;
        context.ReportProgress($"reading {source.Title}");
        bool isDone = source.Kind == SourceKind.Backup
            ? source.ReadBackup(access, _log.Commands, backup => backup.CopyTo(mirror, _order.Copy, _order.Stamp, _log))
            : new NewerStandby(source.AskRegion(_machine).Node, Request, _log).CopyTo(mirror, _order.Copy, _order.Stamp);
        if (!isDone) return false;
        _log.Line($"Copied {mirror.WrittenCount} keys, and found {mirror.KeyCount - mirror.WrittenCount} equal.");
        _log.Report.Results.Add([("kind", "catch-up"), ("source", source.Name), ("stamp", _order.Stamp), ("keys", mirror.KeyCount)]);
        return true;
    }

    private void RequirePermission()
    {
        context.RequireOwnership();
        context.Cancellation.ThrowIfCancellationRequested();
    }

    private void NoteResult(NodeSession node)
    {
        if (_order.Kind == OperationKind.Promotion) node.Facts.Update(LostCommand.CaughtUpEntry, _ => $"{_order.Copy.Era} {_order.Stamp}");
        string? before = node.Facts.Get(KeyLoss.Entry);
        // An earlier loss has begun the era, so the source lacks those keys too.
        if (node.Facts.Update(KeyLoss.Entry, it => KeyLoss.Without(it, _order.Copy.Slots, loss => loss.UnixMs > _order.Copy.Era)) != before)
            _log.Line("The emptied slots have their keys again, and need no restore.");
    }
}
