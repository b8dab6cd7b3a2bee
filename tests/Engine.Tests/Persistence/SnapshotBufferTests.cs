using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Keyspace;
using Hexad.Storage;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>A snapshot uses the arrays for its bytes again.</summary>
public sealed class SnapshotBufferTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(30)]
    public void An_array_is_used_again_when_the_slowest_target_has_passed_its_bytes_on(int lag)
    {
        const int Pages = 250;
        var family = new Family();
        NetHost node = family.Add(6379);
        for (int i = 0; i < Pages; i++) family.Run(node, $"SETRANGE k{i} 60000 x");
        LaggingTarget[] targets = [new(0), new(lag), new(0)];
        var job = new SnapshotJob(
            node.Node.State, node.Node.Serving, node.Node.State.Databases.StartWalk(), new Numbering(), targets, static _ => { });
        node.Step(job.Advance);
        family.Net.Run(1000);

        Assert.True(job.IsOver);
        Assert.All(targets, static target => Assert.Equal(Enumerable.Range(0, target.Numbers.Count), target.Numbers));
        Assert.InRange(targets[1].Arrays.Count, lag + 1, targets[1].Numbers.Count - 10);
    }

    [Fact]
    public void Many_short_pieces_that_have_waited_do_not_become_as_many_long_arrays()
    {
        var buffers = new SnapshotBuffers();
        byte[] piece = new byte[60_000];
        for (int i = 0; i < 1000; i++) buffers.Lend(SnapshotBuffers.Copy([1], buffers.TakeFree(waitingBytes: i)));
        for (int i = 0; i < 1000; i++) buffers.Lend(SnapshotBuffers.Copy(piece, buffers.TakeFree(waitingBytes: 0)));
        long keptBytes = 0;
        while (buffers.TakeFree(waitingBytes: 0) is { Length: > 0 } free) keptBytes += free.Length;
        Assert.InRange(keptBytes, piece.Length, 12 << 20);
    }

    private sealed class Numbering : ISnapshotEncoder
    {
        private int _next;

        public void Page(SnapshotPage page)
        {
        }

        public void End()
        {
        }

        public ArraySegment<byte> Take(byte[] free) => SnapshotBuffers.Copy(BitConverter.GetBytes(_next++), free);
    }

    // Reads a piece only when this many later ones have come.
    private sealed class LaggingTarget(int lag) : ISnapshotTarget
    {
        private readonly Queue<ReadOnlyMemory<byte>> _waiting = [];

        public List<int> Numbers { get; } = [];

        public HashSet<byte[]> Arrays { get; } = [];

        public bool IsFull => false;

        public bool IsGone => false;

        public long WaitingBytes => _waiting.Sum(static piece => piece.Length);

        public void Take(ReadOnlyMemory<byte> bytes)
        {
            Assert.True(MemoryMarshal.TryGetArray(bytes, out ArraySegment<byte> segment));
            Arrays.Add(segment.Array!);
            _waiting.Enqueue(bytes);
            ReadAllBut(lag);
        }

        public void Complete() => ReadAllBut(0);

        public void Abort(string why) => Assert.Fail(why);

        private void ReadAllBut(int count)
        {
            while (_waiting.Count > count) Numbers.Add(BitConverter.ToInt32(_waiting.Dequeue().Span));
        }
    }
}
