using System.Globalization;
using System.Linq;

namespace Hexad.Reconciling;

/// <summary>Where the next attempt continues. The target has committed all deletions, and all parts before this one.</summary>
/// <param name="Source">The <see cref="ISourceKeys.Identity"/>, without which the numbers of parts mean nothing.</param>
/// <param name="Target">The <see cref="ITargetKeys.Mark"/> after the last of those writes.</param>
/// <param name="Dump">The number of the dump.</param>
/// <param name="Part">That of the part in it.</param>
/// <param name="KeyCount">The number of keys in the earlier parts that have been written or kept.</param>
/// <param name="ExpiredCount">The number of those that have been left out.</param>
public sealed record Cursor(string Source, string Target, int Dump, int Part, long KeyCount, long ExpiredCount)
{
    /// <summary>Null for any other text.</summary>
    public static Cursor? Parse(string text) => text.Split(' ') is [var source, var target, .. var rest]
        && rest.Select(NumberIn).ToArray() is [<= int.MaxValue and long dump, <= int.MaxValue and long part, long keys, long expired]
        ? new(source, target, (int)dump, (int)part, keys, expired) : null;

    public string Encode() => $"{Source} {Target} {Dump} {Part} {KeyCount} {ExpiredCount}";

    private static long? NumberIn(string word) =>
        long.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;
}
