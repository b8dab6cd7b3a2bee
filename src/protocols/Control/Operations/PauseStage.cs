namespace Hexad.Control;

/// <summary>How far an operation has paused applications. Records store these names, so they never change.</summary>
public enum PauseStage
{
    None,

    /// <summary>Blocking pops are not served.</summary>
    Pops,

    /// <summary>All commands on data wait.</summary>
    All,
}
