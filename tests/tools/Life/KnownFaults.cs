namespace Hexad.Life;

/// <summary>
/// Faults of Hexad that lives find, and that are not mended yet. The check that finds one raises its code. They are counted, and fail no
/// run. Each has a row in <see cref="Regressions"/>, which fails when the fault no longer occurs.
/// </summary>
internal enum KnownFault
{
    None,

    /// <summary>After <c>rotate secrets</c>, a running switch reports that a healthy region does not respond, and gives up.</summary>
    RotationEndsSwitch,

    /// <summary>A machine is drained during <c>rotate secrets</c>, which fails because that machine no longer answers.</summary>
    DrainEndsRotation,

    /// <summary><c>switch</c> does not look for a running restore, whose remaining writes the former source refuses.</summary>
    SwitchEndsRestore,

    /// <summary><c>rotate secrets</c> has lost its terminal. Nobody finishes it, and <c>status</c> has only a note.</summary>
    AbandonedRotationStaysOpen,

    /// <summary>A switch has lost its terminal. <c>status</c> reports the sealed source, but nobody finishes the switch.</summary>
    AbandonedSwitchStaysSealed,
}
