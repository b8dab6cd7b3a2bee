using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Compat.Tests.Differential;

/// <summary>Reduces an episode to the few calls that a mismatch needs.</summary>
internal static class Reproduction
{
    public static string Of(ServerPair servers, List<Call[]> episode, Mismatch mismatch)
    {
        // The first and the last step stay. Of those between, ever smaller pieces are left out while the mismatch remains.
        List<Call[]> steps = episode[..(mismatch.Step + 1)];
        for (int piece = steps.Count - 2; piece > 0; piece /= 2)
        {
            for (int from = 1; from < steps.Count - 1;)
            {
                List<Call[]> fewer = [.. steps[..from], .. steps[Math.Min(from + piece, steps.Count - 1)..]];
                if (servers.Run(fewer).Find(m => m.Step == fewer.Count - 1 && m.Subject == mismatch.Subject) is { } same)
                    (steps, mismatch) = (fewer, same);
                else from += piece;
            }
        }

        // What only looks at the data, or resets the connection, is shown for the last step alone.
        IEnumerable<string> lines = steps.Select(step => string.Join("; ", step.Where(call => step == steps[^1] || !IsRoutine(call))));
        return $"{mismatch.Subject}\n  {string.Join("\n  ", lines)}\n  real: {mismatch.Expected}\n  ours: {mismatch.Actual}";
    }

    private static bool IsRoutine(Call call) => call.Is("XINFO STREAM", "OBJECT ENCODING", "RESET");
}
