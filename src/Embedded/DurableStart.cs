using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Threading;
using System.Threading.Tasks;

namespace Hexad.Embedded;

/// <summary>Makes a new shard durable.</summary>
internal static class DurableStart
{
    private const int RetryMs = 10;

    /// <summary>
    /// Returns when the promise holds. A primary refuses until it has heard from its replicas and from enough voters. On a busy machine it
    /// may be replaced meanwhile, so all members are asked.
    /// </summary>
    /// <exception cref="TimeoutException">They still refuse after <paramref name="patience"/>.</exception>
    internal static async Task SwitchOnAsync(IEnumerable<HexadNode> members, TimeSpan patience, CancellationToken cancellationToken)
    {
        long start = Stopwatch.GetTimestamp();
        while (true)
        {
            string refusals = "";
            foreach (HexadNode member in members)
            {
                if (await AskAsync(member).WaitAsync(patience, cancellationToken).ConfigureAwait(false) is not { } refusal) return;
                refusals += $"\n{member}: {refusal}";
            }

            if (Stopwatch.GetElapsedTime(start) > patience)
                throw new TimeoutException($"A shard is not durable after {patience.TotalSeconds:0.#} s:{refusals}");
            await Task.Delay(RetryMs, cancellationToken).ConfigureAwait(false);
        }
    }

    private static async Task<string?> AskAsync(HexadNode member)
    {
        Task<string?>? outcome = await member.AskAsync(static node =>
        {
            var done = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
            node.Durable!.Switch(isOn: true, done.SetResult);
            return done.Task;
        }).ConfigureAwait(false);
        return outcome is null ? "The node has ended" : await outcome.ConfigureAwait(false);
    }
}
