using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>Which commands are paused.</summary>
public enum PauseScope
{
    None,

    /// <summary>Those that may change data or be replicated.</summary>
    Writes,

    /// <summary>All.</summary>
    Everything,
}

/// <summary>
/// Pauses clients. A request that may not run now stays the next one of its session, which continues with it when the pause ends. During a
/// pause no key is removed because it has expired, since that would change the replication offset: expired keys are hidden, as on a
/// replica.
/// </summary>
public sealed class ClientPause
{
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly List<PauseSwitch> _active = [];
    private List<Session> _waiting = [];
    private PauseScope _scope;

    internal ClientPause(NodeState node, ServingModule serving)
    {
        _node = node;
        _serving = serving;
        ByCommand = new PauseSwitch(this, "client_pause");
        OfCluster = new PauseSwitch(this, "client_pause");
    }

    /// <summary>The pause of CLIENT PAUSE and CLIENT UNPAUSE.</summary>
    public PauseSwitch ByCommand { get; }

    /// <summary>The same if it is for all nodes. A replica then goes on following its primary, which is paused too.</summary>
    public PauseSwitch OfCluster { get; }

    /// <summary>Which commands are paused now.</summary>
    public PauseScope Scope => _scope;

    /// <summary>Whether a replica stops to apply its primary's stream, because CLIENT PAUSE holds writes.</summary>
    public bool HoldsStream => ByCommand.Scope != PauseScope.None;

    /// <summary>When the next pause ends; far in the future if there is none.</summary>
    public MonotonicMs NextWake
    {
        get
        {
            var next = new MonotonicMs(long.MaxValue);
            foreach (PauseSwitch pause in _active)
                if (pause.Until < next) next = pause.Until;
            return next;
        }
    }

    /// <summary>Lines of INFO clients: the pause that lasts longest.</summary>
    public void AddInfo(InfoText text)
    {
        PauseSwitch? longest = null;
        foreach (PauseSwitch pause in _active)
            if (longest is null || pause.Until > longest.Until) longest = pause;
        text.Line("paused_reason", longest?.Reason ?? "none");
        text.Line("paused_actions", longest is null ? "none" : longest.Scope == PauseScope.Writes ? "write" : "all");
        text.Line("paused_timeout_milliseconds", longest is null ? 0 : longest.Until - _node.Now.Monotonic);
    }

    /// <summary>Ends the pauses that have expired.</summary>
    public void Tick()
    {
        for (int i = _active.Count - 1; i >= 0; i--)
            if (_active[i].Until <= _node.Now.Monotonic) _active[i].End();
    }

    /// <summary>Whether this call has to wait; if so, its session is blocked until the pause ends.</summary>
    public bool Holds(Session session, Flags flags)
    {
        if (_scope == PauseScope.None) return false;
        if (!session.IsClient || _serving.Dispatcher.Depth > 0) return false;
        if (_scope == PauseScope.Writes && !_serving.Refusals.Concerns(RefusalCause.Pause, flags)) return false;
        if (session.Transaction is { PausesCluster: true } && _active is [var only] && only == OfCluster) return false;
        session.Wait();
        _waiting.Add(session);
        return true;
    }

    /// <summary>Whether a held request waits for a pause of the whole cluster, and not only for this node.</summary>
    internal bool IsOnAllNodesFor(Session session) => OfCluster.Scope != PauseScope.None || _serving.ApplicationPause.IsHolding(session);

    /// <summary>A switch has been turned on or off.</summary>
    internal void Changed(PauseSwitch changed)
    {
        _active.Remove(changed);
        if (changed.Scope != PauseScope.None) _active.Add(changed);
        PauseScope scope = PauseScope.None;
        foreach (PauseSwitch pause in _active) scope = pause.Scope > scope ? pause.Scope : scope;
        bool weaker = scope < _scope;
        _scope = scope;
        _node.Set(NodeConditions.Paused, scope != PauseScope.None);
        if (!weaker) return;
        List<Session> waiting = _waiting;
        _waiting = [];
        foreach (Session session in waiting) session.EndWait();
    }
}
