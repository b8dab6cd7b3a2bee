using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.RandomCalls;

/// <summary>Makes the mistakes in a call that programs make: an argument is missing, misplaced, repeated or of the wrong kind.</summary>
public static class CallDamage
{
    // No large negative number is among them: as the count of SRANDMEMBER, it asks for an endless reply.
    private static readonly string[] Strays =
    [
        "", "x", "0", "1", "-1", "2", "1.5", " 1", "+1", "01", "-0", "nan", "(", "*", "$", "99999999999999999999", "9223372036854775807",
        "NX", "XX", "COUNT", "LIMIT", "WITHSCORES",
    ];

    /// <summary>
    /// Returns a copy with one mistake, which may happen to be valid. The name of the command stays. A blocking call may then wait forever.
    /// </summary>
    /// <param name="other">Another call of the same command, whose options may be mixed in.</param>
    public static string[] Damage(this SeededRandom random, string[] call, string[] other)
    {
        List<string> damaged = [.. call];
        if (call.Length == 1) return [call[0], random.Pick(Strays)];
        int at = 1 + random.Below(call.Length - 1);
        switch (random.Below(8))
        {
            case 0:
                damaged.RemoveAt(at);
                break;
            case 1:
                damaged.RemoveRange(at, call.Length - at);
                break;
            case 2:
                damaged.Insert(at + random.Below(2), random.Pick(Strays));
                break;
            case 3:
                int to = 1 + random.Below(call.Length - 1);
                (damaged[at], damaged[to]) = (damaged[to], damaged[at]);
                break;
            case 4 or 5 when other.Length > 1:
                int from = 1 + random.Below(other.Length - 1);
                damaged.InsertRange(random.Pick(at, call.Length), other[from..Math.Min(other.Length, from + 1 + random.Below(3))]);
                break;
            default:
                damaged[at] = random.Pick(Strays);
                break;
        }

        return [.. damaged];
    }
}
