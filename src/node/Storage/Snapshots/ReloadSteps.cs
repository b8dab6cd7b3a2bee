using System;

namespace Hexad.Storage;

/// <summary>The steps of DEBUG RELOAD.</summary>
[Flags]
public enum ReloadSteps
{
    None = 0,

    /// <summary>Saves the data to the dump (not with NOSAVE).</summary>
    Save = 1,

    /// <summary>Removes the data before the dump is loaded (not with NOFLUSH).</summary>
    Flush = 2,

    /// <summary>Replaces keys and libraries that exist (MERGE). Otherwise, loading fails.</summary>
    Merge = 4,
}
