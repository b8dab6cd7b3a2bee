using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Wire.Resp;
using static Hexad.Scripting.CrossSlotScripts;

namespace Hexad.OneServer;

/// <summary>
/// Shares <see cref="CrossSlotScripts"/> among the nodes. A node that has missed a report gets it with the next failure.
/// </summary>
internal sealed class ScriptFailures
{
    private const string Topic = "port.script-failure";

    private readonly CrossSlotScripts _known;
    private readonly Scripts _scripts;
    private readonly CallsModule _calls;
    private readonly HashSet<(ClusterNode Peer, string Entry)> _underWay = [];

    public ScriptFailures(Scripts scripts, CallsModule calls)
    {
        (_known, _scripts, _calls) = (scripts.CrossSlot, scripts, calls);
        _known.Renewed += entry => calls.Soon(() => Report(entry));
        calls.Handle(Topic, Take);
    }

    /// <summary>Whether a call is a script that may use other keys than it declares. Its transaction may then need copies.</summary>
    public bool Predicts(CommandRow row, in Arguments call) =>
        (row.Flags & Flags.RunsScript) != 0 && !_scripts.UsesOnlyDeclaredKeys(row, call);

    /// <summary>
    /// Whether a redirect around a lock stands for its owner's prediction, of which this node may not have heard yet. That names no keys.
    /// Neither does a PUBLISH that meets a lock, whose script then merely may copy more.
    /// </summary>
    public static bool IsPrediction(ScriptRedirect redirect, ClientCall script) =>
        redirect.Keys is [] && redirect.Slot == script.Whole.Slot && script.Keys.Count > 0;

    /// <inheritdoc cref="CrossSlotScripts.ContainsRedirected"/>
    public bool PredictsRedirected(ClientCall script) =>
        !_known.IsEmpty && _known.ContainsRedirected(NameOf(script.Row, script.Whole.Arguments));

    /// <inheritdoc cref="CrossSlotScripts.Confirm"/>
    public void ConfirmRedirected(ClientCall script) => _known.ConfirmRedirected(NameOf(script.Row, script.Whole.Arguments));

    /// <inheritdoc cref="CrossSlotScripts.Confirm"/>
    public void Confirm(ClientCall script) => _known.Confirm(NameOf(script.Row, script.Whole.Arguments), script.Keys[0].Name);

    private void Report(string entry)
    {
        foreach (ClusterNode peer in _calls.Nodes)
        {
            if (peer.IsMyself || peer.IsFailed || !peer.IsHexad) continue;
            if (_underWay.Count == CrossSlotScripts.MaxEntries || !_underWay.Add((peer, entry))) continue;
            _calls.RequestFromNode(peer, new RpcRequest(Topic, Encoding.Latin1.GetBytes(entry)), _ => _underWay.Remove((peer, entry)));
        }
    }

    private void Take(IncomingRpc call)
    {
        _known.Add(Encoding.Latin1.GetString(call.Body));
        call.RespondAtOnce([]);
    }
}
