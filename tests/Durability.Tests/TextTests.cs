using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Durability.Tests.Exploration;
using Xunit;

namespace Hexad.Durability.Tests;

/// <summary>Records, messages and the file as text.</summary>
public sealed class TextTests
{
    private static readonly Term Term = new(1, 7, Ids.Node(0));

    private static readonly Move Move =
        new(Ids.Shard(0), new Stamp(Term, 2), Ids.Shard(1), SlotRanges.Of(static slot => slot == 500 ? 4 : 0));

    private static readonly ShardRecord Record = new(Ids.Shard(0), new Stamp(Term, 3), ShardMode.On,
        [new Member(Ids.Node(0), new Life(5)), new Member(Ids.Node(1), new Life(ulong.MaxValue))], [Ids.Node(0), Ids.Node(1), Ids.Node(2)],
        SlotRanges.Of(static slot => slot < 100 ? 1 : slot == 16383 ? 2 : 0), [Move, Move with { Id = new Stamp(Term, 3) }]);

    private static readonly ShardMessage Message = new(MessageKind.Promise, Ids.Shard(0))
    {
        Traits = MessageTraits.Member | MessageTraits.Unfit,
        Term = Term,
        Stamp = Record.Stamp,
        Life = new Life(9),
        Position = new Position(Term, new ReplicationOffset(1234)),
        Record = Record,
        Move = Move,
    };

    [Fact]
    public void A_message_is_read_as_it_was_written()
    {
        Assert.True(ShardMessage.TryParse(Message.ToBytes(), out ShardMessage? read));
        Assert.Equal(Message.ToBytes(), read.ToBytes());
        Assert.Equal(Record.InSync.ToArray(), read.Record!.InSync.ToArray());
        Assert.Equal("0-99/1,16383-16383/2", read.Record.Slots.ToString());
    }

    [Fact]
    public void Only_a_record_with_a_majority_has_a_field_that_older_releases_refuse()
    {
        string majority = (Record with { Quorum = CommitQuorum.Majority }).ToString();
        Assert.Equal(7, Record.ToString().Split(' ').Length);
        Assert.Equal($"{Record} commit=majority", majority);
        Assert.True(ShardRecord.TryParse(majority, out ShardRecord? read));
        Assert.Equal(CommitQuorum.Majority, read.Quorum);
        Assert.False(ShardRecord.TryParse($"{Record} commit=one", out _));
    }

    [Fact]
    public void A_changed_or_cut_message_is_refused_or_well_formed()
    {
        byte[] bytes = Message.ToBytes();
        for (int at = 0; at < bytes.Length; at++)
        {
            byte[] With(byte other) => [.. bytes[..at], other, .. bytes[(at + 1)..]];
            foreach (byte[] changed in "0f -,/;\n"u8.ToArray().Select(With).Append(bytes[..at]))
                Assert.True(!ShardMessage.TryParse(changed, out ShardMessage? read) || read.Record?.IsWellFormed() != false);
        }
    }

    [Fact]
    public void The_file_is_read_as_it_was_written_and_refused_after_any_change()
    {
        var file = new RecordFile(Ids.Node(1)) { Membership = Ids.Shard(0) };
        file.FindOrAdd(Ids.Shard(0)).Voter.Store(Record);
        file.FindOrAdd(Ids.Shard(1)).Voter.Promise(Term);
        file.Finish(file.FindOrAdd(Ids.Shard(2)), Record with { Shard = Ids.Shard(2), Mode = ShardMode.Off, Moves = [] });
        string text = file.BeginWrite()!;
        RecordFile read = RecordFile.Parse(text)!;
        Assert.Null(read.BeginWrite());
        read.Touch();
        Assert.Equal(text, read.BeginWrite());
        for (int at = 0; at < text.Length; at++)
        {
            Assert.Null(RecordFile.Parse(text[..at]));
            Assert.Null(RecordFile.Parse(new StringBuilder(text) { [at] = (char)(text[at] ^ 1) }.ToString()));
        }
    }

    [Fact]
    public void Slot_ranges_combine_like_the_slots_that_they_stand_for()
    {
        var random = new SeededRandom(3);
        for (int round = 0; round < 20; round++)
        {
            long[] Draw() => [.. Enumerable.Range(0, 16).Select(_ => random.Below(3L))];
            (long[] a, long[] b) = (Draw(), Draw());
            SlotRanges first = SlotRanges.Of(slot => a[slot / 1024]), second = SlotRanges.Of(slot => b[(slot + round) / 1024 % 16]);
            SlotRanges with = first.With(second), without = first.Without(second), raised = first.Raise(second);
            for (int slot = 0; slot < SlotIndex.Count; slot++)
            {
                long mine = a[slot / 1024], theirs = b[(slot + round) / 1024 % 16];
                Assert.True(with.GenerationOf(slot) == long.Max(mine, theirs) && without.GenerationOf(slot) == (theirs > 0 ? 0 : mine)
                    && raised.GenerationOf(slot) == (mine > 0 && theirs > 0 ? mine + 1 : 0));
            }
        }
    }
}
