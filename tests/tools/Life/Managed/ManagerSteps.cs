using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>
/// Sees the steps that managers send. It can stop a manager at the worst time, when its step is committed and about to be sent. The service
/// starts another in its place, and the step arrives later, as that of a paused manager would.
/// </summary>
internal sealed class ManagerSteps
{
    private const int EffectMs = 300;

    private readonly ManagedLife _life;
    private readonly List<Sent> _sent = [], _held = [];
    private Region? _heldRegion;

    public ManagerSteps(ManagedLife life)
    {
        _life = life;
        life.Simulator.HexadStarted += tool =>
        {
            if (tool.Arguments is ["service", "duties", ..]) tool.BeforeSend = (node, request) => See(tool, node, request);
        };
    }

    public int SentCount => _sent.Count;

    public int CopiesBegun(Region region) => _sent.Count(step => step.Action[0] == "REPLICATE" && region.Find(step.Node.Host) is not null);

    /// <summary>Holds the first attempt of each step back, until the result is disposed.</summary>
    public IDisposable Hold(Region region)
    {
        _heldRegion = region;
        return new Undo(() => _heldRegion = null);
    }

    /// <summary>None of them may cost a shard a copy.</summary>
    public void SendHeld(Region region)
    {
        ClusterLife.Require(_held.Count > 0, Rule.NoFalseOk, "no manager was paused");
        foreach (Sent step in _held.Where(step => region.Find(step.Node.Host)!.TakesClients))
        {
            Reply reply = _life.Plan.Plant == Plant.UnfencedManager
                ? PlantedFaults.TakeUnfenced(_life, region, step.Node, step.Action) : _life.Call(step.Node, step.Command);
            _life.Tell($"The late step {step}: {reply.Text}");
            if (reply.IsError) _life.Count(ManagedEvent.LateStepRefused);
            else Ambient.Sleep(EffectMs);
            string? lack = reply.IsError ? null : region.LackOfCopies();
            ClusterLife.Require(lack is null, Rule.NoDestruction, $"after the late step {step}, {lack}");
        }

        _held.Clear();
    }

    private void See(VirtualTool manager, Endpoint node, byte[] request)
    {
        if (request.AsSpan().IndexOf("\r\nSTEP\r\n"u8) < 0) return;
        var step = new Sent(node, [.. Encoding.Latin1.GetString(request).Split("\r\n").Where(static (_, at) => at > 0 && at % 2 == 0)]);
        _sent.Add(step);
        if (_life.IsSingleShard && step.Action[0] == "FAILOVER") AllowHandover(manager.Machine.Address);
        if (_heldRegion?.Find(node.Host) is null || _held.Exists(step.IsLike)) return;
        _life.Tell($"! The manager of {manager.Machine.Address} is stopped before {step}");
        _held.Add(step);
        _heldRegion.IsDisturbed = true;
        manager.Abort();
        manager.ThrowIfEnded();
    }

    // A single shard disconnects its clients when its primary changes. Only the drain of that primary, where the manager runs, needs that.
    private void AllowHandover(string primaryAddress)
    {
        foreach (Region region in _life.Regions.Where(region => region.Find(primaryAddress) is { Standing: Standing.Leaving }))
            _life.Outages.Allow(Impact.Failover, region).Dispose();
    }

    /// <summary><c>CLUSTER STEP</c>, three arguments for the fence, and the action.</summary>
    private sealed record Sent(Endpoint Node, string[] Command)
    {
        public string[] Action => Command[5..];

        // Two kinds come in long series, of which one step is enough.
        public bool IsLike(Sent other) => Action[0] is "IMPORT" or "FORGET" ? Action[0] == other.Action[0] : $"{this}" == $"{other}";

        public override string ToString() => $"{string.Join(' ', Action)} at {Node}";
    }
}
