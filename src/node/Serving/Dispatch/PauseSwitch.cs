using Hexad.Core;

namespace Hexad.Serving;

/// <summary>The pause of one owner. Clients are paused while any switch is on, and an owner can reach only its own.</summary>
/// <param name="pause">The pauses of the node.</param>
/// <param name="reason">The reason as INFO shows it.</param>
public sealed class PauseSwitch(ClientPause pause, string reason)
{
    /// <summary>The reason as INFO shows it.</summary>
    public string Reason => reason;

    /// <summary>Which commands it pauses now.</summary>
    public PauseScope Scope { get; private set; }

    /// <summary>When it ends by itself.</summary>
    public MonotonicMs Until { get; private set; }

    /// <summary>Begins or extends the pause. As Redis: a running pause is never shortened or weakened.</summary>
    public void Begin(PauseScope scope, MonotonicMs until)
    {
        if (Scope == PauseScope.None || until > Until) Until = until;
        if (scope > Scope) Scope = scope;
        pause.Changed(this);
    }

    /// <summary>Pauses writes until <see cref="End"/>.</summary>
    public void HoldWrites() => Begin(PauseScope.Writes, new MonotonicMs(long.MaxValue));

    /// <summary>Ends the pause. Sessions continue unless another one applies to them.</summary>
    public void End()
    {
        Scope = PauseScope.None;
        pause.Changed(this);
    }
}
