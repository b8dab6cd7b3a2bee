using Hexad.Commands;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>
/// The keys that cause most load. Redis measures them in a session that HOTKEYS START begins, Valkey all the time if
/// <c>hotkey-top-k</c> is set.
/// </summary>
public sealed class HotKeys(NodeState node, ServingModule serving)
{
    /// <summary>The session of HOTKEYS START, until HOTKEYS RESET; or null.</summary>
    public HotKeySession? Session { get; private set; }

    /// <summary>The calls per second of keys; null if <c>hotkey-top-k</c> is 0.</summary>
    public HotKeyRates? Rates { get; private set; }

    /// <summary>Whether calls are counted.</summary>
    public bool IsOn => Session is { IsActive: true } || Rates is not null;

    /// <summary>An option has changed.</summary>
    public void OptionsChanged()
    {
        if (node.Options.HotKeyTopK == 0) Rates = null;
        else Rates ??= new HotKeyRates(node);
    }

    /// <summary>Begins a session.</summary>
    public void Start(HotKeyPlan plan)
    {
        Session = new HotKeySession(node, plan);
        serving.Observer.Refresh();
    }

    /// <summary>Ends the session; its results remain.</summary>
    public void Stop()
    {
        Session!.Stop();
        serving.Observer.Refresh();
    }

    /// <summary>Ends the session if its time is over.</summary>
    public void StopDue()
    {
        if (Session is { IsActive: true, Plan.DurationMs: > 0 } session && session.DurationMs >= session.Plan.DurationMs) Stop();
    }

    /// <summary>Forgets all results.</summary>
    public void Reset()
    {
        Session = null;
        if (Rates is not null) Rates = new HotKeyRates(node);
    }

    /// <summary>A call has ended. What a script calls does not count: the script does, for the keys that it declares.</summary>
    public void Add(Session session, CommandRow row, in Arguments call, in CallCost cost)
    {
        if (session.Link is null || !session.IsClient || cost.RequestBytes < 0) return;
        if (Session is { IsActive: true } tracking) tracking.Add(session, row, call, cost);
        Rates?.Add(session, row, call);
    }

    /// <summary>Lines of INFO hotkeys.</summary>
    public void AddInfo(InfoText text)
    {
        StopDue();
        if (Session is null) return;
        text.Line("hotkeys-tracking-active", Session.IsActive);
        text.Line("hotkeys-cmd-cpu-time", Session.OwnMs);
    }
}
