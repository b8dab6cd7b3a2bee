using System.Text;
using Hexad.Core;
using Hexad.Durability;
using Xunit;

namespace Hexad.Replication.Tests;

/// <summary>What members of durable shards add to the handshake, the stream and the files.</summary>
public sealed class MemberTextTests
{
    private const string Id = "0123456789abcdef0123456789abcdef01234567";
    private static readonly SeededRandom Random = new(1);
    private static readonly TermMarker Marker = new(new ShardId(Random.Id()), new Term(1, 7, new NodeId(Random.Id())));
    private static readonly MemberClaim Claim =
        new(Marker.Shard, new Member(new NodeId(Random.Id()), new Life(9)), new Position(default, new ReplicationOffset(5)));

    [Fact]
    public void A_marker_is_a_ping_and_belongs_to_one_shard()
    {
        Assert.StartsWith("*2\r\n$4\r\nPING\r\n$90\r\nterm=", Encoding.ASCII.GetString(Marker.Encode()), System.StringComparison.Ordinal);
        Assert.True(TermMarker.TryRead(Marker.Encode(), out TermMarker read));
        Assert.Equal(Marker.Term, read.TermOf(Marker.Shard));
        Assert.True(read.TermOf(new ShardId(HexId.FromRandom(1, 2, 3))).IsNone);
    }

    [Theory]
    [InlineData("*1\r\n$4\r\nping\r\n")]
    [InlineData("*2\r\n$4\r\nPING\r\n$5\r\nhello\r\n")]
    [InlineData("*2\r\n$4\r\nPING\r\n$8\r\nterm=1:2\r\n")]
    [InlineData("*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n")]
    public void Other_units_are_no_markers(string unit) => Assert.False(TermMarker.TryRead(Encoding.ASCII.GetBytes(unit), out _));

    [Fact]
    public void A_note_is_read_as_it_was_written_also_without_a_term()
    {
        foreach (MemberNote note in (MemberNote[])[new(Marker, new Life(3)), new(default, new Life(3))])
        {
            Assert.Equal(note, MemberNote.Parse(note.Text));
            Assert.True(MemberNote.TryRead(note.ToLine(), out MemberNote read));
            Assert.Equal(note, read);
        }

        Assert.Empty(new MemberNote(Marker, default).ToLine());
        Assert.True(MemberNote.TryRead("#MEMBER:damaged\r\n"u8, out MemberNote damaged));
        Assert.Equal(default, damaged);
    }

    [Theory]
    [InlineData($"+CONTINUE {Id} admitted", HandshakeOutcome.Continues)]
    [InlineData($"+FULLRESYNC {Id} 10 admitted", HandshakeOutcome.SendsSnapshot)]
    [InlineData($"+CONTINUE {Id}", HandshakeOutcome.TryLater)]
    [InlineData($"+FULLRESYNC {Id} 10", HandshakeOutcome.TryLater)]
    [InlineData("-ERR unknown command, not admitted", HandshakeOutcome.TryLater)]
    public void A_member_synchronizes_only_with_a_primary_that_admits_it(string reply, HandshakeOutcome outcome)
    {
        var handshake = new Handshake(new Introduction("", "", 7999, "", default, default, 1000, "", false) { Claim = Claim });
        handshake.Begin();
        handshake.Receive("+PONG\r\n+OK\r\n+OK\r\n+OK\r\n"u8, out _);
        string sent = Encoding.ASCII.GetString(handshake.TakeOutput());
        Assert.Equal(Claim, MemberClaim.Parse(sent.Split("member=")[1].Split("\r\n")[0]));
        Assert.Equal(outcome, handshake.Receive(Encoding.ASCII.GetBytes(reply + "\r\n"), out _));
        Assert.Empty(handshake.TakeOutput());
    }
}
