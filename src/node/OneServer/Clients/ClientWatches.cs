using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.CrossShard;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>
/// WATCH. The owner of each key watches it, in the session that it has for the client. A transaction names the keys, and one that its
/// present owner does not watch counts as changed.
/// </summary>
internal sealed class ClientWatches
{
    private static readonly CallTag Ignore = new(static (_, _) => { });

    private readonly OneServerModule _port;
    private readonly ServingModule _serving;
    private readonly Pipeline _pipeline;
    private readonly HashSet<(int, string)> _known = [];
    private readonly List<ClusterNode> _owners = [];
    private bool _wasInMulti;

    public ClientWatches(OneServerModule port, ServingModule serving, Pipeline pipeline)
    {
        (_port, _serving, _pipeline) = (port, serving, pipeline);
        pipeline.Lost += node => IsInDoubt |= _owners.Remove(node);
    }

    public List<KeyName> Keys { get; private set; } = [];

    /// <summary>Whether a key has been without a watch.</summary>
    public bool IsInDoubt { get; private set; }

    /// <summary>The slot of all keys, if the client's own session watches them. Otherwise no slot, or several.</summary>
    public int OwnSlot { get; private set; } = CommandRouting.NoSlot;

    public void Add(ClientCall request)
    {
        int open = 0;
        byte[]? error = null;
        CallEnded ended = (reply, _) =>
        {
            if (RawReply.IsError(reply)) (error, IsInDoubt) = (reply, true);
            else if (!_owners.Contains(_pipeline.Calls.Replier!)) _owners.Add(_pipeline.Calls.Replier!);
            if (--open == 0) _pipeline.End(error ?? reply);
        };
        foreach (List<CallKey> keys in request.BySlot())
        {
            // A second WATCH must not go to a new owner, which knows nothing of earlier changes.
            keys.RemoveAll(key => !_known.Add(key.Identity));
            if (keys.Count == 0) continue;
            Keys.AddRange(keys.ConvertAll(static key => key.FullName));
            int slot = keys[0].Slot;
            bool isOwn = _port.Calls.ServesAtOnce(slot) && !_serving.LongScripts.IsServing;
            OwnSlot = isOwn && (OwnSlot == CommandRouting.NoSlot || OwnSlot == slot) ? slot : CommandRouting.SeveralSlots;
            if (isOwn) keys.ForEach(key => _serving.Watches.Add(_pipeline.Session, key.Name));
            else _pipeline.Calls.Send(slot, _port.Encode(request.With(keys)), CallTraits.Unordered, new CallTag(ended));
            if (!isOwn) open++;
        }

        if (open > 0) _pipeline.BeginAlone();
        else _serving.Dispatcher.ReplyTo(_pipeline.Session).Ok();
    }

    /// <summary>Before a request: the watches have ended with a transaction, also if this node has run or refused it by itself.</summary>
    public void FollowSession()
    {
        bool isInMulti = (_pipeline.Session.Flags & SessionFlags.Multi) != 0;
        if (_wasInMulti && !isInMulti) Forget();
        _wasInMulti = isInMulti;
    }

    public void Forget()
    {
        if (Keys.Count == 0) return;
        TransactionCall unwatch = ClientCall.WithoutKeys("unwatch");
        foreach (ClusterNode owner in _owners)
            _pipeline.Calls.SendTo(owner, _port.Encode(unwatch), CallTraits.Unordered | CallTraits.NeedsNoRights, Ignore);
        _owners.Clear();
        _known.Clear();
        (Keys, IsInDoubt, OwnSlot) = ([], false, CommandRouting.NoSlot);
    }
}
