using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.ChangeLog;

/// <summary>The reads of this node's clients that have no reply yet.</summary>
internal sealed class ChangeReads : ISessionWait
{
    public const int MaxCount = 256;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly CallsModule _calls;
    private readonly PageBudget _budget;
    private readonly Dictionary<Session, ChangeRead> _open = [];

    public ChangeReads(NodeState node, ServingModule serving, CallsModule calls)
    {
        (_node, _serving, _calls, _budget) = (node, serving, calls, new PageBudget(node));
        serving.Sessions.Ended += Close;
    }

    public int Count => _open.Count;

    public MonotonicMs NextWake
    {
        get
        {
            MonotonicMs next = ChangesModule.Never;
            foreach (ChangeRead read in _open.Values)
                if (read.WakeAt < next) next = read.WakeAt;
            return next;
        }
    }

    /// <summary>False if there are too many.</summary>
    public bool TryBegin(Session session, StreamCall call)
    {
        if (_open.Count == MaxCount) return false;
        session.Wait(this);
        _open.Add(session, new ChangeRead(_node, _calls, _budget, session, call, result =>
        {
            Close(session);
            session.EndWait(reply => StreamReply.Write(reply, call, result, ChangeCommands.MayRead(session, _node)));
            _serving.Sessions.CheckOutput(session);
        }));
        _open[session].Begin();
        return true;
    }

    public void Tick()
    {
        if (_node.Now.Monotonic < NextWake) return;
        foreach (ChangeRead read in _open.Values.Where(read => read.WakeAt <= _node.Now.Monotonic).ToArray()) read.Wake();
    }

    public void FailAll(string error) => Array.ForEach([.. _open.Values], read => read.Fail(error));

    public void Unblock(Session session, bool withError) =>
        _open[session].Interrupt(withError ? "UNBLOCKED client unblocked via CLIENT UNBLOCK" : null);

    private void Close(Session session)
    {
        if (_open.Remove(session, out ChangeRead? read)) read.Close();
    }
}
