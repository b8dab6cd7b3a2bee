using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.ChangeLog;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Standby;

/// <summary>CLUSTER STANDBY NODES: what a change of roles needs of each node, as lines of INFO. The tool judges them.</summary>
internal sealed class NodeChecks(NodeState node, ServingModule serving, Functions functions, Func<IEnumerable<SessionUser>> users)
{
    public const string Topic = "standby.node";

    // Longer than a link waits for a silent source.
    private const int TimeoutMs = 8_000;

    private readonly List<(IncomingRpc Rpc, SourceLink Link)> _trials = [];

    public MonotonicMs NextWake => new(_trials.Count == 0 ? long.MaxValue : _trials.Min(static trial => trial.Link.NextWake.Value));

    public static RpcRequest Request(Endpoint source) =>
        new(Topic, source.IsNone ? [] : new FieldWriter().Text(source.Address).Number(source.Port).ToArray()) { TimeoutMs = TimeoutMs };

    public static byte[] TextOf(ClusterNode peer, RpcResponse? response)
    {
        string state = response is { Error: null } ? "checked" : response is null && !peer.IsMissing ? "older" : "silent";
        string head = $"address:{new Endpoint(peer.Address, peer.Port)}\r\nstate:{state}\r\nslots:{peer.Slots.Count}\r\n"
            + $"has_first_slot:{(peer.Slots.Has(0) ? 1 : 0)}\r\n";
        return [.. Encoding.Latin1.GetBytes(head), .. response is { Error: null } ? response.Body : []];
    }

    public void Serve(IncomingRpc rpc)
    {
        var fields = new FieldReader(rpc.Body);
        Endpoint source = fields.HasMore ? new Endpoint(fields.Text(), fields.UpTo(ushort.MaxValue)) : Endpoint.None;
        if (!fields.IsComplete) rpc.Fail(Report.Malformed);
        else if (source.IsNone) Respond(rpc, linkProblem: "");
        else
        {
            // A source that is only unavailable has accepted the connection and the login.
            var link = new SourceLink(node, serving, source, it => Respond(rpc, it.Fault == SourceFault.Unavailable ? "" : it.Text));
            _trials.Add((rpc, link));
            link.Describe(SlotRanges.Empty, _ => Respond(rpc, linkProblem: ""));
        }
    }

    public void Tick()
    {
        for (int i = _trials.Count - 1; i >= 0; i--)
        {
            if (_trials[i].Rpc.IsCancelled) EndTrial(_trials[i].Rpc);
            else _trials[i].Link.Tick();
        }
    }

    private byte[] RulesOf(SessionUser user) => Encoding.Latin1.GetBytes(AclLines.Sorted($"{user}", name =>
        !CommandReplies.TryCategory(name, out Commands.Acl category) ? []
            : [.. node.Commands.All.Where(row => (row.Categories & category) != 0).Select(static row => row.FullName)]));

    private static string Digests(IEnumerable<(string Name, byte[] Content)> items) =>
        string.Join(' ', items.Select(static item => $"{Crc64.Continue(0, item.Content):x}={item.Name}"));

    private void Respond(IncomingRpc rpc, string linkProblem)
    {
        EndTrial(rpc);
        rpc.RespondAtOnce(Encoding.Latin1.GetBytes($"version:{Versions.Hexad}\r\nappendonly:{(node.Options.AppendOnly ? 1 : 0)}\r\n"
            + $"users:{Digests(users().Select(user => (user.Name, RulesOf(user))))}\r\n"
            + $"libraries:{Digests(functions.Libraries.All.Select(static library => (library.Name, library.Source)))}\r\n"
            + $"link_problem:{linkProblem.ReplaceLineEndings(" ")}\r\n"));
    }

    private void EndTrial(IncomingRpc rpc)
    {
        int index = _trials.FindIndex(trial => trial.Rpc == rpc);
        if (index < 0) return;
        _trials[index].Link.Dispose();
        _trials.RemoveAt(index);
    }
}
