using System;
using System.Collections.Generic;
using Hexad.Commands;

namespace Hexad.RandomCalls;

/// <summary>What kind of calls a <see cref="CallGenerator"/> draws.</summary>
public sealed record CallSettings
{
    /// <summary>The families to draw from. Fewer families give longer histories of single keys.</summary>
    public IReadOnlyList<Group> Families { get; init; } = DataCommands.Families;

    /// <summary>
    /// If set, most expirations are within 2 seconds of this clock (Unix time in milliseconds), and many within 50 ms. Otherwise an
    /// expiration has passed already or is days away, so that no reply depends on when the call runs.
    /// </summary>
    public Func<long>? ShortExpirations { get; init; }

    /// <summary>The share of arguments that have the right type but an extreme value, such as the largest integer.</summary>
    public int ExtremePercent { get; init; } = 3;

    /// <summary>
    /// Explicit stream IDs count up from here. The default is far in the future, so that they can be mixed with "*". With a small number,
    /// "*" is drawn only with an explicit first part.
    /// </summary>
    public long FirstStreamMs { get; init; } = 4_000_000_000_000;

    /// <summary>Precedes all key names, such as a hash tag.</summary>
    public string KeyPrefix { get; init; } = "";
}
