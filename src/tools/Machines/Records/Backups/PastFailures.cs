using System.Collections.Generic;
using System.Linq;

namespace Hexad.Machines;

/// <summary>The last failed checks. A new snapshot ends a <see cref="FailedCheck"/>, but does not mend the times before it.</summary>
internal static class PastFailures
{
    public const string Entry = "manager-past-failed-checks";

    private const string Separator = "\n\n";
    private const int MaxCount = 8;

    public static IEnumerable<FailedCheck> Of(BackupAssignment backup, string? text) =>
        Split(text).Select(part => FailedCheck.Of(backup, part)).OfType<FailedCheck>();

    public static void Add(NodeSession node, FailedCheck failure) =>
        node.Facts.Update(Entry, text => string.Join(Separator, Split(text).Union([failure.Encode()]).TakeLast(MaxCount)));

    private static string[] Split(string? text) => text?.Split(Separator) ?? [];
}
