using System;
using System.Diagnostics;
using System.Threading;
using System.Threading.Tasks;

namespace Hexad.Embedded;

/// <summary>Makes the shard of a new primary durable.</summary>
internal static class DurableStart
{
    private const int RetryMs = 10;

    /// <summary>Returns when the promise holds. A primary refuses until it has heard from its replicas and from enough voters.</summary>
    /// <exception cref="TimeoutException">It still refuses after <paramref name="patience"/>.</exception>
    internal static async Task SwitchOnAsync(HexadNode primary, TimeSpan patience, CancellationToken cancellationToken)
    {
        long start = Stopwatch.GetTimestamp();
        while (await AskAsync(primary).WaitAsync(patience, cancellationToken).ConfigureAwait(false) is { } refusal)
        {
            if (Stopwatch.GetElapsedTime(start) > patience)
                throw new TimeoutException($"The shard of {primary} is not durable after {patience.TotalSeconds:0.#} s: {refusal}");
            await Task.Delay(RetryMs, cancellationToken).ConfigureAwait(false);
        }
    }

    private static async Task<string?> AskAsync(HexadNode primary)
    {
        Task<string?>? outcome = await primary.AskAsync(static node =>
        {
            var done = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
            node.Durable!.Switch(isOn: true, done.SetResult);
            return done.Task;
        }).ConfigureAwait(false);
        return outcome is null ? "The node has ended" : await outcome.ConfigureAwait(false);
    }
}
