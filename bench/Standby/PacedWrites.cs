using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Text;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Core;
using Hexad.Processes;

namespace Hexad.Bench.Standby;

/// <summary>SETs of 100 random characters at a fixed rate, with one connection to the ordinary port of each primary.</summary>
internal sealed class PacedWrites(Region region, int perSecond)
{
    private const int Keys = 100_000, ValueLength = 100, PauseMs = 5, LargestBatch = 5000;

    /// <summary>Writes while an action runs. Returns the number of writes, and the time of each batch in milliseconds.</summary>
    public (long Writes, List<double> BatchMs) During(Action action)
    {
        using var end = new CancellationTokenSource();
        ServerProcess[] primaries = region.Primaries;
        Task<(long Writes, List<double> BatchMs)>[] writers = Array.ConvertAll(primaries, node => Task.Factory.StartNew(
            () => Write(node, (double)perSecond / primaries.Length, end.Token), CancellationToken.None, TaskCreationOptions.LongRunning,
            TaskScheduler.Default));
        try
        {
            action();
        }
        finally
        {
            end.Cancel();
        }

        return (writers.Sum(static writer => writer.Result.Writes), [.. writers.SelectMany(static writer => writer.Result.BatchMs)]);
    }

    private static (long, List<double>) Write(ServerProcess node, double rate, CancellationToken end)
    {
        using var connection = Connection.Open(node.Endpoint);
        Reply[] ranges =
            [.. connection.Call("CLUSTER", "SLOTS").Elements.Where(range => range.Elements[2].Elements[1].Integer == node.Port)];
        byte[][] keys = [.. Enumerable.Range(0, Keys).Select(static number => Encoding.ASCII.GetBytes($"key:{number}")).Where(IsOwn)];
        byte[] set = "SET"u8.ToArray(), value = new byte[ValueLength];
        List<double> batchMs = [];
        long written = 0;
        for (long start = Stopwatch.GetTimestamp(); !end.IsCancellationRequested; Thread.Sleep(PauseMs))
        {
            long count = Math.Min(LargestBatch, (long)(Stopwatch.GetElapsedTime(start).TotalSeconds * rate) - written);
            long sent = Stopwatch.GetTimestamp();
            for (long i = 0; i < count; i++)
            {
                Random.Shared.GetItems("0123456789abcdef"u8, value.AsSpan());
                connection.Write(set, keys[written++ % keys.Length], value);
            }

            connection.Flush();
            for (long i = 0; i < count; i++)
                if (connection.Read() is { IsError: true } error) throw new InvalidOperationException($"{node.Address}: {error.Text}");
            if (count > 0) batchMs.Add(Stopwatch.GetElapsedTime(sent).TotalMilliseconds);
        }

        return (written, batchMs);

        bool IsOwn(byte[] key) => SlotIndex.Of(key).Value is var slot
            && ranges.Any(range => range.Elements[0].Integer <= slot && slot <= range.Elements[1].Integer);
    }
}
