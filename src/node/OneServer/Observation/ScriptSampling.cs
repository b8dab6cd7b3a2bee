// Shares ScriptKeySamples among the nodes, since any of them may advise a group, or become its owner.
//
//   request    name,key,key     escaped
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Scripting;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>Takes samples of scripts on copies, and keeps the advised groups from dividing their keys.</summary>
internal sealed class ScriptSampling
{
    private const string Topic = "port.script-keys";
    private const int PauseMs = 500;

    private readonly NodeState _node;
    private readonly ScriptKeySamples _samples;
    private readonly CallsModule _calls;
    private (RelatedKeys? List, long ListVersion, long SamplesVersion) _compared;
    private MonotonicMs _comparedAt;

    public ScriptSampling(NodeState node, ScriptKeySamples samples, CallsModule calls)
    {
        (_node, _samples, _calls) = (node, samples, calls);
        calls.Handle(Topic, Take);
    }

    public void NoteCommitted(CopyPlan plan)
    {
        if (plan.Keys.AdditionCount == 0 || plan.Keys.UsedAdditionCount == 0) return;
        byte[][] keys = plan.KeysForGroup();
        if (KeyRelation.ShareSlot(keys, _node.KeySlots.Groups)) return;
        foreach (ClientCall script in plan.Calls.Where(static call => call.IsScript))
        {
            if (_samples.Add(CrossSlotScripts.NameOf(script.Row, script.Whole.Arguments), keys, _node.Now.Monotonic) is { } sample)
                _calls.Soon(() => Report(sample));
        }
    }

    /// <summary>A script that adds prefixes changes the list, so the next comparison finds the scripts that these would divide.</summary>
    public void Tick()
    {
        (RelatedKeys related, MonotonicMs now) = (_node.Statistics.RelatedKeys, _node.Now.Monotonic);
        if (_compared == (related, related.Version, _samples.Version) || now - _comparedAt < PauseMs) return;
        (_compared, _comparedAt) = ((related, related.Version, _samples.Version), now);
        foreach (ScriptKeySample sample in _samples.Current(now))
            related.KeepTogether(new StrainedCall(sample.Name, sample.Keys, Strain.Restarts), _node.KeySlots.Groups, now);
    }

    private void Report(ScriptKeySample sample)
    {
        byte[][] words = [Encoding.Latin1.GetBytes(sample.Name), .. sample.Keys];
        byte[] body = Encoding.ASCII.GetBytes(string.Join(',', words.Select(static word => KeyGroup.Escape(word))));
        // A node that misses it gets the next one.
        foreach (ClusterNode peer in _calls.Nodes.Where(static peer => !peer.IsMyself && !peer.IsFailed && peer.IsHexad))
            _calls.RequestFromNode(peer, new RpcRequest(Topic, body), static _ => { });
    }

    private void Take(IncomingRpc call)
    {
        byte[][] words = [.. Encoding.ASCII.GetString(call.Body).Split(',').Select(static word => KeyGroup.Unescape(word) ?? [])];
        _samples.Add(Encoding.Latin1.GetString(words[0]), words[1..], _node.Now.Monotonic);
        call.RespondAtOnce([]);
    }
}
