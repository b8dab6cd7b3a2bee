// A reply has arrived when the client's machine has acknowledged it. Only the node with the client's socket knows that:
//
//   primary ─▶ client                   its own host knows
//   primary ─▶ relay ─▶ client          the relay reports a position in the primary's output
//   owner ─▶ client's node ─▶ client    that node reports whether its last reply with a job has arrived. After a conversion it may have to
//                                       ask a relay in turn
//
// A later command of the client proves nothing, since it may have been pipelined.
using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.SingleShard;
using Hexad.Wire;

namespace Hexad.OneServer;

/// <summary>Finds out whether elements have reached their workers.</summary>
internal sealed class Arrivals
{
    private const string RelayTopic = "stop.relayed", OriginTopic = "stop.arrived";

    private readonly ServingModule _serving;
    private readonly CallsModule _calls;
    private readonly Redelivery _taken;

    // The elements and relayed clients about which a request is under way.
    private readonly HashSet<object> _asked = [];

    public Arrivals(ServingModule serving, CallsModule calls, Redelivery taken, IRelay? relay)
    {
        (_serving, _calls, _taken) = (serving, calls, taken);
        calls.Handle(OriginTopic, rpc => Respond(rpc, HasJobsFrom(rpc.From, new FieldReader(rpc.Body).Number()) ? 1 : 0));
        calls.Handle(RelayTopic, rpc =>
        {
            var reader = new FieldReader(rpc.Body);
            var client = new Endpoint(reader.Text(), reader.UpTo(ushort.MaxValue));
            Respond(rpc, reader.HasFailed || relay is null ? 0 : relay.DeliveredTo(client));
        });
    }

    public static bool CanAnswer(ClusterNode node) => node is { IsMissing: false, InHandshake: false, IsHexad: true };

    /// <summary>The same, but false also for a node that has just exited and is not missed yet.</summary>
    public static bool CanAnswerSoon(ClusterNode node) => CanAnswer(node) && (node.IsMyself || node.Link is { Up: true });

    /// <summary>Whether waiting could bring a proof.</summary>
    public static bool IsProvable(TakenElement element) => (element.Client?.Relay ?? element.Origin) is not { } node || CanAnswer(node);

    /// <summary>Whether an element is known to have arrived. If another node may know, it is asked, for a later call.</summary>
    public bool HasArrived(TakenElement element)
    {
        // Had the connection broken, the element would have been put back.
        if (element.EndedAt is not null) return element.Client is not { } left || HasPassedRelay(left, IRelay.Everything);
        if (element.Origin is not { } origin) return element.Link is { } link && HasReached(link, element.Client, element.ReplyEnd);
        if (!element.IsConfirmedByOrigin) AskOrigin(element, origin);
        return element.IsConfirmedByOrigin;
    }

    private static void Respond(IncomingRpc rpc, long number) => rpc.RespondAtOnce(new FieldWriter().Number(number).ToArray());

    private void AskOrigin(TakenElement element, ClusterNode origin) => Ask(
        element, origin, OriginTopic, new FieldWriter().Number(element.OriginClientId), has => element.IsConfirmedByOrigin = has == 1);

    private bool HasJobsFrom(ClusterNode owner, long clientId) =>
        _serving.Sessions.Find(clientId) is { Port: PortClient { Pipeline: var pipeline }, HasLostLink: false, Link: { } link }
        && !pipeline.MayAwaitJobFrom(owner) && HasReached(link, _taken.RelayedClientOf(clientId), pipeline.PoppedTo);

    private bool HasReached(Link link, RelayedClient? relayed, long position) =>
        relayed is null ? _serving.State.Host.DeliveredBytes(link) >= position : HasPassedRelay(relayed, position);

    private bool HasPassedRelay(RelayedClient client, long position)
    {
        if (client.HasRelayRestarted) return false;
        if (client.DeliveredTo >= position) return true;
        FieldWriter address = new FieldWriter().Text(client.Address.Address).Number(client.Address.Port);
        Ask(client, client.Relay, RelayTopic, address, delivered => client.DeliveredTo = delivered);
        return false;
    }

    private void Ask(object subject, ClusterNode node, string topic, FieldWriter body, Action<long> answered)
    {
        if (!CanAnswer(node) || !_asked.Add(subject)) return;
        _calls.RequestFromNode(node, new RpcRequest(topic, body.ToArray()) { TimeoutMs = PlannedStops.MaxArrivalMs }, response =>
        {
            _asked.Remove(subject);
            if (response.Fault == CallFault.None) answered(new FieldReader(response.Body).Number());
        });
    }
}
