using System;

namespace Hexad.Life;

/// <summary>A row of a table from which episodes are drawn.</summary>
/// <param name="Weight">How often it is drawn; with 0, only if the command line names it.</param>
/// <param name="Needs">What a life must have for it.</param>
internal abstract record Drawable(string Name, int Weight, Features Needs);

/// <summary>Something that the manual offers. It checks its own goal; the checks of the episode follow it.</summary>
internal abstract record Operation(string Name, int Weight, Features Needs) : Drawable(Name, Weight, Needs)
{
    public abstract void Play(ClusterLife life);
}

internal sealed record Operation<TLife>(int Weight, Action<TLife> Run, Features Needs = Features.None)
    : Operation(Run.Method.Name, Weight, Needs) where TLife : ClusterLife
{
    public override void Play(ClusterLife life) => Run((TLife)life);
}
