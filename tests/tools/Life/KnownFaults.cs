namespace Hexad.Life;

/// <summary>
/// Faults of Hexad that lives find, and that are not mended yet. The check that finds one raises its code. They are counted, and fail no
/// run. Each has a row in <see cref="Regressions"/>, which fails when the fault no longer occurs.
/// </summary>
internal enum KnownFault
{
    None,

    /// <summary>A restore has lost its terminal. Some keys are back and others are not, and <c>status</c> says OK.</summary>
    HalfRestoreIsOk,

    /// <summary><c>rotate secrets</c> closes the connections of a running restore, which fails instead of logging in again.</summary>
    RotationEndsRestore,
}
