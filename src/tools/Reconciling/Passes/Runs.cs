using System.Collections.Generic;

namespace Hexad.Reconciling;

public static class Runs
{
    /// <summary>Splits items into runs that do not exceed a size, unless one item does.</summary>
    public static IEnumerable<List<T>> Of<T>(long limitBytes, IEnumerable<(T Item, long Bytes)> items)
    {
        (List<T> run, long runBytes) = ([], 0);
        foreach ((T item, long bytes) in items)
        {
            if (run.Count > 0 && runBytes + bytes > limitBytes)
            {
                yield return run;
                (run, runBytes) = ([], 0);
            }

            run.Add(item);
            runBytes += bytes;
        }

        if (run.Count > 0) yield return run;
    }
}
