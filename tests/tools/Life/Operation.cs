using System;

namespace Hexad.Life;

/// <summary>A row of a table from which episodes are drawn.</summary>
/// <param name="Needs">What a life must have for it.</param>
internal abstract record Drawable(string Name, Features Needs)
{
    /// <summary>If false, it is played only when the command line names it.</summary>
    public bool IsDrawn { get; init; } = true;
}

/// <summary>Something that the manual offers. It checks its own goal; the checks of the episode follow it.</summary>
internal abstract record Operation(string Name, Features Needs) : Drawable(Name, Needs)
{
    /// <summary>Whether a second operator follows the advice of <c>status</c> meanwhile.</summary>
    public bool IsWatched { get; init; } = true;

    public abstract void Play(ClusterLife life);
}

internal sealed record Operation<TLife>(Action<TLife> Run, Features Needs = Features.None)
    : Operation(Run.Method.Name, Needs) where TLife : ClusterLife
{
    public override void Play(ClusterLife life) => Run((TLife)life);
}
