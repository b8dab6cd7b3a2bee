namespace Hexad.Life;

/// <summary>
/// Faults of Hexad that lives find, and that are not mended yet. The check that finds one raises its code. They are counted, and fail no
/// run. Each has a row in <see cref="Regressions"/>, which fails when the fault no longer occurs.
/// </summary>
internal enum KnownFault
{
    None,

    /// <summary>For a lost shard, <c>recover</c> prints a restore to the time that the backup has last reported, not to its end.</summary>
    AdvisedRestoreEndsEarly,
}
