using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Engine;
using Hexad.Options;
using Hexad.Replicating;
using Hexad.Serving.Seam;
using Hexad.Simulator.Virtual;
using Hexad.Wire;

namespace Hexad.Simulation.Tests.Members;

/// <summary>A node outside cluster mode, for which the test plays the rules of a durable shard.</summary>
internal sealed class MemberOccupant(NodeOptions options, Process process, ulong seed) : Occupant, IStreamRules, IDisposable
{
    public Node Engine { get; } = new(options, process, seed);

    public override INode Node => Engine;

    public override SegmentPool Segments => Engine.State.Segments;

    public ShardMember Member => Engine.Replication.Member;

    public int InSyncReplicas { get; set; }

    public bool MayConfirm { get; set; } = true;

    public bool AdmitsSnapshots { get; set; } = true;

    public List<(Member Replica, Position Position, bool CanContinue)> Requests { get; } = [];

    public Dictionary<NodeId, (Life Life, Position Position)> Confirmations { get; } = [];

    public int EndedLives { get; private set; }

    public bool Admit(Member replica, Position position, bool canContinue)
    {
        Requests.Add((replica, position, canContinue));
        return canContinue || AdmitsSnapshots;
    }

    public void Confirmed(Member replica, Position position) => Confirmations[replica.Node] = (replica.Life, position);

    public void LifeEnded() => EndedLives++;

    public override void Free() => Dispose();

    public void Dispose() => Engine.Dispose();
}
