using System.Collections.Generic;

namespace Hexad.Structures;

/// <summary>
/// A copy of everything in a stream except its entries, pending entries and producers, as pieces of a snapshot.
/// </summary>
internal sealed unsafe class StreamHead
{
    public StreamHead(StreamRoot* stream)
    {
        var scratch = new ElementBuffer();
        StreamCapture.CopyFacts(stream, scratch);
        Facts = Taken(scratch);
        for (int i = 0; i < stream->Groups.Count; i++) Groups.Add(new Group(new StreamGroup(stream->Groups[i]), scratch));
        IsExtended = StreamTree.IsExtended((nint)stream);
        ExtensionCapture.CopyLimits(stream, scratch);
        Limits = Taken(scratch);
        ExtensionCapture.CopyTotals(stream, scratch);
        Totals = Taken(scratch);
        Bytes = Facts.Length;
        foreach (Group group in Groups) Bytes += group.Bytes;
    }

    /// <summary>The piece with the facts.</summary>
    public byte[] Facts { get; }

    /// <summary>Whether the stream has the pieces of <see cref="ExtensionCapture"/>.</summary>
    public bool IsExtended { get; }

    /// <summary>The piece that precedes the producers.</summary>
    public byte[] Limits { get; }

    /// <summary>The piece that follows the producers.</summary>
    public byte[] Totals { get; }

    /// <summary>The groups in the order of their names.</summary>
    public List<Group> Groups { get; } = [];

    /// <summary>The size of all pieces.</summary>
    public long Bytes { get; }

    private static byte[] Taken(ElementBuffer scratch)
    {
        byte[] taken = scratch.Bytes.ToArray();
        scratch.Clear();
        return taken;
    }

    /// <summary>A copy of a group and its consumers.</summary>
    public sealed class Group
    {
        public Group(StreamGroup group, ElementBuffer scratch)
        {
            Number = group.Block->Named.Number;
            Name = group.Name.ToArray();
            StreamCapture.CopyGroup(group, scratch);
            Told = Taken(scratch);
            StreamCapture.CopyConsumerCount(group, scratch);
            ConsumerCount = Taken(scratch);
            Bytes = Told.Length + ConsumerCount.Length;
            for (int i = 0; i < group.ConsumerCount; i++)
            {
                StreamConsumer consumer = group.ConsumerAt(i);
                StreamCapture.CopyConsumer(consumer, scratch);
                Consumers.Add((consumer.Block->Named.Number, Taken(scratch), consumer.PendingCount));
                Bytes += Consumers[^1].Told.Length;
            }
        }

        /// <summary>The number of the group, which is unique within the stream.</summary>
        public uint Number { get; }

        /// <summary>The name of the group.</summary>
        public byte[] Name { get; }

        /// <summary>The piece of the group itself.</summary>
        public byte[] Told { get; }

        /// <summary>The piece with the number of consumers.</summary>
        public byte[] ConsumerCount { get; }

        /// <summary>The consumers: number, piece, and number of pending entries.</summary>
        public List<(uint Number, byte[] Told, long Pending)> Consumers { get; } = [];

        /// <summary>The size of all pieces.</summary>
        public long Bytes { get; }
    }
}
