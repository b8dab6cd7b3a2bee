using System;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Wire;

namespace Hexad.Calls;

/// <summary>The RPC from the target of a slot to its source.</summary>
internal sealed class SlotSources : ISlotSources
{
    private const string Topic = "slot.other-databases";
    private const int TimeoutMs = 3_000;

    private readonly CallsModule _calls;

    public SlotSources(ClusterModule cluster, CallsModule calls)
    {
        _calls = calls;
        calls.Handle(Topic, call =>
        {
            if (Decode(call.Body) is not (>= 0 and < SlotIndex.Count and var slot)) call.Fail("ERR Invalid slot");
            else if (calls.OwnerOf((int)slot) is not { IsMyself: true }) call.RespondAtOnce(Encode(0));
            else call.RespondAtOnce(Encode(cluster.KeysInOtherDatabases(new SlotIndex((ushort)slot))));
        });
    }

    public void CountInOtherDatabases(ClusterNode source, int slot, Action<long?> done) =>
        _calls.RequestFromNode(source, new RpcRequest(Topic, Encode(slot)) { TimeoutMs = TimeoutMs },
            response => done(Decode(response.Body)));

    private static byte[] Encode(long number) => new FieldWriter().Int64(number).ToArray();

    private static long? Decode(byte[] body)
    {
        var fields = new FieldReader(body);
        long number = fields.Int64();
        return fields.HasFailed ? null : number;
    }
}
