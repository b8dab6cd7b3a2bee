using System.Collections.Generic;
using System.Linq;

namespace Hexad.Persistence.Aof;

/// <summary>What the annotations of an increment that is not empty say about its place.</summary>
/// <param name="File">The increment.</param>
/// <param name="Continues">Whether it begins where the increment before it ends.</param>
/// <param name="EndOffset">Its last replication offset; null if it names none.</param>
public sealed record IncrementEnds(AofFile File, bool Continues, long? EndOffset);

/// <summary>Tells the increments that follow a base from older ones, which the log of changes keeps, and whose writes it has.</summary>
public static class IncrementChain
{
    /// <summary>The increments to load; null if the files leave a doubt.</summary>
    /// <param name="baseOffset">The replication offset of the base; null if it is unknown.</param>
    /// <param name="increments">The oldest first.</param>
    public static AofFile[]? After(long? baseOffset, IReadOnlyList<IncrementEnds> increments)
    {
        int olderCount = increments.TakeWhile(increment => increment.EndOffset <= baseOffset).Count();
        IncrementEnds[] later = [.. increments.Skip(olderCount)];
        if (later is [var first, .. var rest])
        {
            bool beginsAtBase = olderCount == 0 || !first.Continues || increments[olderCount - 1].EndOffset == baseOffset;
            bool isChain = rest.Length == 0 || (first.EndOffset > baseOffset && rest.All(static increment => increment.Continues));
            if (!beginsAtBase || !isChain) return null;
        }

        return [.. later.Select(static increment => increment.File)];
    }
}
