using System;
using System.Collections.Generic;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Keyspace;
using Hexad.Storage;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>A snapshot that gets no memory fails, and the node goes on.</summary>
public sealed class SnapshotMemoryTests
{
    [Fact]
    public void An_encoder_without_memory_fails_its_targets_and_the_next_save_works()
    {
        var family = new Family();
        NetHost node = family.Add(6379);
        family.Run(node, "SETRANGE k 3000000 x");
        var encoder = new Starved();
        var target = new Target();
        var job = new SnapshotJob(
            node.Node.State, node.Node.Serving, node.Node.State.Databases.StartWalk(), encoder, [target], static _ => { });
        node.Step(job.Advance);
        family.Net.Run(100);
        Assert.True(job.IsOver);
        Assert.Equal(["there is not enough memory"], target.Events);
        Assert.Equal(1, encoder.Calls);
        Assert.Equal("+OK\r\n", family.Run(node, "SAVE"));
    }

    private sealed class Starved : ISnapshotEncoder
    {
        public int Calls { get; private set; }

        public void Page(SnapshotPage page) => End();

        public void End()
        {
            Calls++;
            throw new InsufficientMemoryException();
        }

        public ArraySegment<byte> Take(byte[] free) => SnapshotBuffers.Copy([1], free);
    }

    private sealed class Target : ISnapshotTarget
    {
        public List<string> Events { get; } = [];

        public bool IsFull => false;

        public bool IsGone => false;

        public long WaitingBytes => 0;

        public void Take(ReadOnlyMemory<byte> bytes) => Events.Add("bytes");

        public void Complete() => Events.Add("complete");

        public void Abort(string why) => Events.Add(why);
    }
}
