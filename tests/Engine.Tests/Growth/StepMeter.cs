using System;
using System.Linq;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Growth;

/// <summary>What an operation has cost, in counted bytes.</summary>
/// <param name="StepBytes">
/// The most that one step has handled: the managed and native buffers that it has allocated, which includes all that it has sent or
/// written, and the data that it has freed.
/// </param>
/// <param name="ExtraBytes">The peak beyond the data: native buffers, what the nodes account for, and data that is gone again.</param>
internal readonly record struct Cost(long StepBytes, long ExtraBytes);

/// <summary>Runs a net step by step, and counts. A step is a millisecond of all its nodes.</summary>
internal static class StepMeter
{
    private const int MaxSteps = 300_000;

    /// <summary>Runs an operation from its first command to its end.</summary>
    public static Cost Measure(NodeNet net, Action begin, Func<bool> isOver)
    {
        long nativeBefore = NativeBytes, accountedBefore = AccountedBytes(net), longestStep = 0, mostBuffers = 0;
        long[] before = DataBytes(net), peak = DataBytes(net), last = before;
        foreach (NetHost host in net.Hosts) host.OnFileWork = work => EmptyTemporaryFile(host, work);
        for (int step = 0; step == 0 || !isOver(); step++)
        {
            Assert.True(step < MaxSteps, "The operation does not end");
            long allocated = AllocatedBytes;
            if (step == 0) begin();
            else net.Run(1);
            allocated = AllocatedBytes - allocated;
            long[] now = DataBytes(net);
            longestStep = Math.Max(longestStep, allocated + last.Zip(now, static (then, used) => Math.Max(0, then - used)).Sum());
            mostBuffers = Math.Max(mostBuffers, Math.Max(NativeBytes - nativeBefore, AccountedBytes(net) - accountedBefore));
            for (int i = 0; i < now.Length; i++) peak[i] = Math.Max(peak[i], now[i]);
            last = now;
        }

        foreach (NetHost host in net.Hosts) host.OnFileWork = null;
        return new Cost(longestStep, mostBuffers + peak.Select((most, i) => most - Math.Max(before[i], last[i])).Sum());
    }

    private static long AllocatedBytes => GC.GetAllocatedBytesForCurrentThread() + NativeBlock.BytesOfThread.Taken;

    private static long NativeBytes => NativeBlock.BytesOfThread.Taken - NativeBlock.BytesOfThread.Returned;

    private static long[] DataBytes(NodeNet net) => [.. net.Hosts.Select(static host => host.Node.State.Databases.UsedBytes)];

    private static long AccountedBytes(NodeNet net) => net.Hosts.Sum(static host =>
        host.Node.Serving.Eviction.AllBytes - host.Node.State.Databases.UsedBytes + host.Node.State.Databases.SnapshotHeldBytes);

    // The disk of the net copies a file for each write to it, which would count.
    private static void EmptyTemporaryFile(NetHost host, FileWork work)
    {
        if (work.Verb == FileVerb.Append && work.Path.Contains("temp-", StringComparison.Ordinal)) host.Disk[work.Path] = [];
    }
}
