using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Threading;
using System.Threading.Tasks;

namespace Hexad.Embedded;

/// <summary>Switches the log of changes on for a new cluster.</summary>
internal static class ChangesStart
{
    private const int RetryMs = 10;
    private const long MaxAgeMs = 24 * 3_600_000L, MaxBytes = 1L << 30;

    /// <summary>Returns when each node has the log. A replica refuses until it has got it from its primary.</summary>
    /// <exception cref="TimeoutException">A node still refuses after <paramref name="patience"/>.</exception>
    internal static async Task SwitchOnAsync(IEnumerable<HexadNode> nodes, TimeSpan patience, CancellationToken cancellationToken)
    {
        (long start, long era) = (Stopwatch.GetTimestamp(), DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        while (true)
        {
            string refusals = "";
            foreach (HexadNode member in nodes)
            {
                string? refusal = await member
                    .AskAsync(node => node.Changes!.StreamName.Length > 0 ? "" : node.Changes.SwitchOn(era, MaxAgeMs, MaxBytes) ?? "")
                    .WaitAsync(patience, cancellationToken).ConfigureAwait(false);
                if (refusal != "") refusals += $"\n{member}: {refusal ?? "The node has ended"}";
            }

            if (refusals.Length == 0) return;
            if (Stopwatch.GetElapsedTime(start) > patience)
                throw new TimeoutException($"The log of changes is not on after {patience.TotalSeconds:0.#} s:{refusals}");
            await Task.Delay(RetryMs, cancellationToken).ConfigureAwait(false);
        }
    }
}
