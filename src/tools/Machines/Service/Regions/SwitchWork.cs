// The work of "hexad switch". The roles of the shards show where it goes on. The stage is the step that it has last tried.
//
//   the source accepts writes    the first worker seals it; one that takes over ends the switch, which has changed nothing
//   the source is sealed         any worker finishes the switch
//   anything else                a later command has decided, and the switch ends
//
// No worker opens the source again, since the standby may accept writes already. Only the operator can know that it is lost.
using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

internal sealed class SwitchWork : IDisposable
{
    private const string Sealing = "seal", Promoting = "promote", Following = "follow";
    private const string Superseded = "A later command has decided the roles of the regions, so this switch has ended.";
    private const int ProbeMs = 3000, PollMs = 10, RecheckMs = 2000;

    // The default of cluster-call-timeout, for which a node waits for the last changes.
    private const int LeastPatienceSeconds = 30;

    private readonly OperationContext _context;
    private readonly SwitchRequest _request;
    private readonly ClusterRequest _options;
    private readonly ClusterLog _log;
    private readonly Side _source, _standby;

    private SwitchWork(OperationContext context, SwitchRequest request, HashSet<string> liveHosts)
    {
        (_context, _request) = (context, request);
        _log = new ClusterLog(context.Log.Console, context.Log.Commands with { RegionAt = RegionAt }) { Report = context.Log.Report };
        _options = new ClusterRequest
        {
            Command = MachineVerbs.Switch,
            Credentials = Machine.Login,
            AcceptGap = request.AcceptsGap,
            PatienceSeconds = request.PatienceSeconds,
        };
        (_source, _standby) = (SideOf(request.Source, liveHosts), SideOf(request.Standby, liveHosts));
        _standby.WhileWaiting = WithdrawStalePromotion;
    }

    private MachineDirectory Machine => _context.Machine;

    public static int Run(OperationContext context)
    {
        context.Operation.RequireSignature(context.Machine);
        var request = SwitchRequest.In(context.Operation);
        // A former worker may have passed its checks, and be about to send an order.
        HashSet<string> liveHosts = RoleFence.CloseConnections(context.Machine, [.. request.Source.Nodes, .. request.Standby.Nodes]);
        using var work = new SwitchWork(context, request, liveHosts);
        return SupersededException.Handle(context, () => work.Finish(liveHosts));
    }

    public void Dispose()
    {
        _source.Dispose();
        _standby.Dispose();
    }

    private int Finish(HashSet<string> liveHosts)
    {
        if (!StoreToken(_source, _request.Source) || !StoreToken(_standby, _request.Standby)) return 1;
        // The worker of an earlier switch is stopped only by these tokens, so it may have connected again.
        RoleFence.CloseConnections(Machine, _request.Source.Nodes.Concat(_request.Standby.Nodes).Where(at => liveHosts.Contains(at.Host)));
        if (_source.WithStream(_source.Status()) is not { } source || _standby.WithStream(_standby.Status()) is not { } standby) return 1;
        var plan = SwitchPlan.Of(source, standby, _log.Commands);
        if (standby.Status.SourceStream != _request.Stream) throw new SupersededException(Superseded);
        if (plan.Stage == SwitchStage.Refused) throw new SupersededException(plan.Refusal);
        if (plan.Stage == SwitchStage.Begin && _context.Operation.Stage != "") throw NotBegun();

        SwitchStage reached = new SwitchRun(_source, _standby, _options, _log) { Prepare = Prepare }
            .Run(plan.Stage, source, standby, _request.Via ?? _request.Standby.Entrance);
        if (reached == SwitchStage.Begin || (reached == SwitchStage.Seal && IsSourceOpen())) _context.Store(stage: "");
        return reached == SwitchStage.Done ? 0 : 1;
    }

    private string[]? Prepare(string[] order)
    {
        (string stage, string progress) = order switch
        {
            ["PROMOTE", ..] => (Promoting, $"promoting {_request.Standby.Label}"),
            ["FOLLOW", .., "AFTER", _] => (Following, $"making {_request.Source.Label} the standby"),
            _ => (Sealing, $"sealing {_request.Source.Label}"),
        };
        _context.ReportProgress(progress);
        // This also proves that no other worker has taken over.
        _context.Store(stage);
        if (stage == Promoting) return AwaitLastChanges(CNumber.Integer(order[^1])) ? order : null;
        if (!HoldsTokens()) return null;
        if (stage == Following) return [.. StandbySteps.Follow($"{_source}", $"{ChooseVia()}", order[^2..]).Arguments];
        if (_source.Status() is not { } source) return null;
        if (IsOpen(source) && (Ambient.UnixMs > _request.SealByUnixMs || _context.Cancellation.IsCancellationRequested)) throw NotBegun();
        if (order is not ["FOLLOW", ..]) return order;

        // The standby gets another address of its source when a machine of that is lost.
        return _standby.Status() is { } standby ? [.. StandbySteps.Follow($"{_standby}", standby.Source).Arguments] : null;
    }

    // A node would wait for them too, but would then open although the source has been opened meanwhile. False after an error.
    private bool AwaitLastChanges(long lastStamp)
    {
        long deadlineMs = Ambient.NowMs + 1000L * Math.Max(_request.PatienceSeconds, LeastPatienceSeconds);
        while (true)
        {
            StandbyStatus? standby = null;
            bool isReady = Polling.Until(() => !LacksChanges(standby = _standby.Status()), RecheckMs, PollMs);
            if (standby is null || !HoldsTokens() || _source.Status() is not { } source) return false;
            // CLUSTER STANDBY UNSEAL opens the source without a token.
            if (!source.IsSealed || source.Stamp > lastStamp) throw new SupersededException(Superseded);
            if (isReady) return true;
            if (Ambient.NowMs >= deadlineMs)
            {
                _log.Bad(new ClusterError($"{_standby}: The standby has the stamp {standby.Stamp}, and waits for {lastStamp}"));
                return false;
            }

            if (!ReconnectStandby()) return false;
        }

        // In any other state the node opens or refuses without a word from the source.
        bool LacksChanges(StandbyStatus? status) =>
            status is { IsWritable: false, Stamp: > 0, Cause: not "diverged" } && status.Stamp < lastStamp;
    }

    // A promotion can still wait for a failover. An operator may unseal the source meanwhile, which closes no connection.
    private void WithdrawStalePromotion()
    {
        if (_context.Operation.Stage == Promoting && IsSourceOpen()) RoleFence.CloseConnections(Machine, _request.Standby.Nodes);
    }

    private static bool IsOpen(StandbyStatus? status) => status is { State: StandbyState.None or StandbyState.Promoted };

    private SupersededException NotBegun() =>
        new($"The switch was interrupted, and {_request.Source.Label} still takes the writes. Run this command again.");

    private bool StoreToken(Side side, SwitchRegion region)
    {
        string[] condition = region.Token is { } former ? ["IF", SwitchFence.Entry, former] : ["IFNOT", SwitchFence.Entry];
        return side.Ask(out _, ["CLUSTER", "FACTS", "AMEND", "SET", SwitchFence.Entry, _request.Token, .. condition])
            && HoldsToken(side, region);
    }

    private bool HoldsTokens() => HoldsToken(_standby, _request.Standby) && HoldsToken(_source, _request.Source);

    // False after an error, which is in the log.
    private bool HoldsToken(Side side, SwitchRegion region)
    {
        if (!side.Ask(out Reply entries, "CLUSTER", "FACTS", "GET", SwitchFence.Entry)) return false;
        if (SwitchRequest.IsSuperseded(_context.Operation, region.Id, entries.Find(SwitchFence.Entry)?.Text))
            throw new SupersededException(Superseded);
        return true;
    }

    // The machine that the verb has chosen may be the one that was lost.
    private Endpoint ChooseVia()
    {
        if (_request.Via is not { } via) return _request.Standby.Entrances.FirstOrDefault(Answers) ?? _request.Standby.Entrance;
        if (!_request.IsViaDefault || Answers(via)) return via;

        // Only a machine's service knows the host name of its certificate.
        using var regions = new Regions(Machine);
        if (_request.Standby.Id == Machine.Settings.Cluster) return regions.ClientPort;
        using var node = NodeSession.ToCluster(Machine);
        string? liveHost = _request.Standby.Entrances.FirstOrDefault(Answers)?.Host;
        return KnownRegion.AllIn(node.Facts).Find(region => region.Id == _request.Standby.Id) is { } standby
            ? regions.Exchange([.. standby.Services.OrderBy(at => at.Host != liveHost)], []).ClientPort : via;
    }

    // The standby may lack the last changes because it has read them through a machine that is lost. False after an error.
    private bool ReconnectStandby()
    {
        if (_standby.Status() is not { } status) return false;
        Endpoint? followed = _source.Entrances.FirstOrDefault(at => $"{at}" == status.Source);
        if (status.State != StandbyState.Following || followed is null || Answers(followed)) return true;
        return _source.Entrances.FirstOrDefault(Answers) is not { } live || _standby.Ask(out _,
            () => HoldsToken(_standby, _request.Standby) ? ["CLUSTER", "STANDBY", "FOLLOW", live.Host, $"{live.Port}"] : null);
    }

    private bool Answers(Endpoint entrance) => QuickCalls.Ask(Machine, [entrance], ProbeMs, ["PING"]).Count > 0;

    private bool IsSourceOpen() => QuickCalls.Ask(Machine, _request.Source.Entrances, ProbeMs, ["CLUSTER", "STANDBY", "STATUS"]).Values
        .Any(static replies => IsOpen(StandbyStatus.Of(name => replies[0].Find(name)?.Text)));

    // If this machine hangs, nobody can close a connection to its own nodes. So the other machines come first.
    private Side SideOf(SwitchRegion region, HashSet<string> liveHosts) => new(region.Entrance, _options, _log)
    {
        Entrances = [.. region.Entrances.OrderBy(at => (!liveHosts.Contains(at.Host), at.Host == Machine.Settings.Address))],
        ClientName = SwitchFence.ClientName,
    };

    private (string Name, bool IsOwn)? RegionAt(string address) =>
        Array.Find([_request.Source, _request.Standby], region => region.Entrances.Any(at => $"{at}" == address)) is { } found
            ? (found.Label, found.Id == Machine.Settings.Cluster) : null;
}
