using Hexad.Calls;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.CrossShard;

/// <summary>Names the client of a part in the slow log. A part has only its id, so the client's node is asked after a slow call.</summary>
internal sealed class SlowParts
{
    private const string Topic = "txn.client";
    private const int PatienceMs = 1_000;

    private readonly ServingModule _serving;
    private readonly CallsModule _calls;

    public SlowParts(ServingModule serving, CallsModule calls)
    {
        (_serving, _calls) = (serving, calls);
        calls.Handle(Topic, Describe);
    }

    /// <summary>A part has added the entries from this id on. One that combines several clients names none.</summary>
    public void NameClient(Caller caller, long firstId)
    {
        if (caller is not { ClientId: > 0, FurtherClientIds: null }) return;
        if (_calls.Find(caller.Origin) is not { IsHexad: true } node) return;
        long endId = _serving.Observer.SlowLog.NextId;
        var request = new RpcRequest(Topic, new FieldWriter().Number(caller.ClientId).ToArray()) { TimeoutMs = PatienceMs };
        _calls.RequestFromNode(node, request, response =>
        {
            if (response.Error is not null) return;
            var fields = new FieldReader(response.Body);
            (var peer, byte[] name) = (new Endpoint(fields.Text(), fields.UpTo(ushort.MaxValue)), fields.Bytes().ToArray());
            if (fields.IsComplete) _serving.Observer.SlowLog.SetClient(firstId, endId, peer, name);
        });
    }

    private void Describe(IncomingRpc rpc)
    {
        if (_serving.Sessions.Find(new FieldReader(rpc.Body).Number()) is { Link.Remote: { IsNone: false } peer } client)
            rpc.RespondAtOnce(new FieldWriter().Text(peer.Address).Number(peer.Port).Bytes(client.Name).ToArray());
        else rpc.Fail(CallErrors.ClientGone);
    }
}
