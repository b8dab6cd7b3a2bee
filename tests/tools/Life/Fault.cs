using System;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>Something that happens during an operation, on another thread. It is over when its method returns.</summary>
internal abstract record Fault(string Name, Impact Impact, Harm Harm, Features Needs) : Drawable(Name, Needs)
{
    public abstract void Play(Strike strike);
}

internal sealed record Fault<TStrike>(
    Action<TStrike> Run, Impact Impact = Impact.None, Harm Harm = Harm.None, Features Needs = Features.None)
    : Fault(Run.Method.Name, Impact, Harm, Needs) where TStrike : Strike
{
    public override void Play(Strike strike) => Run((TStrike)strike);
}

/// <summary>What a fault can do to the data of a correct cluster.</summary>
internal enum Harm
{
    None,

    /// <summary>A node loses what it has not synced.</summary>
    Crash,

    /// <summary>A node misses writes, and may never get their history.</summary>
    Absence,

    /// <summary>Stamps are less exact.</summary>
    Clock,

    /// <summary>A node loses history.</summary>
    History,

    /// <summary>The backup falls behind.</summary>
    BackupLag,
}

/// <summary>One occurrence of a fault. Its text names what it strikes.</summary>
internal abstract class Strike(Dice dice)
{
    /// <summary>The operation begins this long after the episode, so that a fault can come before it.</summary>
    public const int LeadMs = 1200;

    public Dice Dice { get; } = dice;

    /// <summary>The cluster whose clients may notice it; null for all.</summary>
    public virtual ICluster? Cluster => null;

    /// <summary>The Unix time of its beginning; null before that.</summary>
    public long? BeganMs { get; private set; }

    public void AwaitBeginning()
    {
        Ambient.Sleep(Dice.OneIn(2) ? Dice.Below(LeadMs) : LeadMs + Dice.Between(5, 4000));
        BeganMs = Ambient.UnixMs;
    }

    /// <summary>Lets the fault last for a while, and then ends it.</summary>
    public void Until(Action end)
    {
        Ambient.Sleep(Dice.Between(500, 20_000));
        end();
    }
}
