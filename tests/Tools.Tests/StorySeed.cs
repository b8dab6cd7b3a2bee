using System;
using System.Globalization;

namespace Hexad.Tools.Tests;

/// <summary>The seeds of the tests that run in the simulator. <c>make hunt</c> varies them.</summary>
internal static class StorySeed
{
    private static readonly ulong Offset = Environment.GetEnvironmentVariable("HEXAD_STORY_SEED") is [_, ..] text
        ? ulong.Parse(text, CultureInfo.InvariantCulture) : 0;

    /// <summary>Adds <c>HEXAD_STORY_SEED</c> to a test's usual seed, so that its variants still differ.</summary>
    public static ulong Of(ulong usualSeed) => usualSeed + Offset;
}
