namespace Hexad.Life;

/// <summary>
/// Faults of Hexad that lives find, and that are not mended yet. The check that finds one raises its code. They are counted, and fail no
/// run. Each has a row in <see cref="Regressions"/>, which fails when the fault no longer occurs.
/// </summary>
internal enum KnownFault
{
    None,
}
