namespace Hexad.Simulator.Virtual;

/// <summary>What is wrong with one directory of a disk, as if that were a volume.</summary>
public enum Ailment
{
    None,

    /// <summary>No file can grow beyond the space that it has.</summary>
    Full,

    /// <summary>No operation ends.</summary>
    Stalled,

    /// <summary>Every sync fails.</summary>
    Failing,
}
