using System;
using System.Collections.Generic;

namespace Hexad.Options;

/// <summary>
/// What the included files of a configuration set. CONFIG REWRITE changes only the main file, and so has to override what differs from it.
/// </summary>
public sealed class IncludedSettings
{
    /// <summary>The value of each option after the last included line or module setting that sets it, as CONFIG GET has it.</summary>
    public Dictionary<OptionId, string> Values { get; } = [];

    /// <summary>The arguments of each included "user" line, by the name of the user.</summary>
    public SortedDictionary<string, string[]> Users { get; } = new(StringComparer.Ordinal);
}
