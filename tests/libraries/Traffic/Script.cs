using System.Collections.Generic;
using System.Linq;

namespace Hexad.Traffic;

/// <summary>Which commands of a call run in a script, and how.</summary>
/// <param name="First">The index of the first of them. The others of the call run beside the script, in a transaction.</param>
/// <param name="Count">Their number.</param>
internal sealed record Script(int First, int Count)
{
    // ARGV is the length of the loop, the number of commands before it, and each command after its length.
    private const string Source = "local replies, at = {}, 3 " +
        "local function work() if #replies == tonumber(ARGV[2]) then for step = 1, tonumber(ARGV[1]) do end end end " +
        "work() while at <= #ARGV do local count = tonumber(ARGV[at]) " +
        "replies[#replies + 1] = redis.call(unpack(ARGV, at + 1, at + count)) at = at + count + 1 work() end return replies";

    /// <summary>The length of its loop.</summary>
    public int Steps { get; init; }

    /// <summary>The number of its commands that run before the loop.</summary>
    public int LoopAt { get; init; }

    /// <summary>Whether EVAL names no key, so that nothing is checked before the script starts.</summary>
    public bool HidesKeys { get; init; }

    /// <summary>The commands, with EVAL in the place of those of the script.</summary>
    public IEnumerable<string[]> Around(string[][] commands)
    {
        string[][] inner = commands[First..(First + Count)];
        string[] keys = HidesKeys ? [] : [.. inner.Select(static command => command[1])];
        string[] eval =
        [
            "EVAL", Source, $"{keys.Length}", .. keys, $"{Steps}", $"{LoopAt}",
            .. inner.SelectMany(static command => (string[])[$"{command.Length}", .. command]),
        ];
        return [.. commands[..First], eval, .. commands[(First + Count)..]];
    }

    /// <summary>One reply for each command, given those of <see cref="Around"/>.</summary>
    public Reply[] Unwrap(Reply[] replies) => [.. replies[..First], .. replies[First].Tuple(Count), .. replies[(First + 1)..]];
}
