using System;
using Hexad.Core;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Wire.Tests.Bus;

public sealed class SelfDescriptionTests
{
    private static readonly ExtensionData[] Extensions = [ExtensionData.Hostname("host.example.com"), ExtensionData.HumanName("name")];
    private static readonly GossipEntry Entry = new(new NodeId(new SeededRandom(2).Id()), 1, 2, "10.0.0.2", 1, 2, 3, NodeFlags.Primary);

    [Theory]
    [InlineData("")]
    [InlineData("0")]
    [InlineData("16383")]
    [InlineData("100-200 9000")]
    [InlineData("0-16383")]
    public void A_short_packet_expands_to_the_bytes_of_the_full_one(string ranges)
    {
        SlotSet slots = SlotSet.Parse(ranges, ' ')!;
        SelfDescription basis = Basis(slots);
        PacketHeader later = Header(slots, incarnation: 1, sequence: 9) with { CurrentEpoch = 8, Offset = new(77), ClusterDown = true };
        Assert.Equal(PacketFault.None, BusPacket.TryRead(PacketWriter.ShortGossip(PacketType.Pong, later, 5, [Entry]), out BusPacket read));
        byte[] buffer = new byte[4_000];
        Array.Fill(buffer, (byte)0xFF);
        Assert.True(basis.TryExpand(read, ref buffer, out BusPacket full));
        Assert.Equal(PacketWriter.Gossip(PacketType.Pong, later, [Entry], Extensions), full.Bytes.ToArray());
    }

    [Theory]
    [InlineData(1, 4)]
    [InlineData(2, 5)]
    public void A_short_packet_with_another_basis_is_not_expanded(uint incarnation, ulong basis)
    {
        var slots = new SlotSet();
        BusPacket.TryRead(PacketWriter.ShortGossip(PacketType.Ping, Header(slots, incarnation, 9), basis, []), out BusPacket read);
        byte[] buffer = [];
        Assert.False(Basis(slots).TryExpand(read, ref buffer, out _));
    }

    [Fact]
    public void A_short_packet_has_as_many_entries_as_it_says()
    {
        byte[] bytes = PacketWriter.ShortGossip(PacketType.Ping, Header(new SlotSet(), 1, 9), 5, [Entry]);
        bytes[15] = 2;
        Assert.Equal(PacketFault.LengthMismatch, BusPacket.TryRead(bytes, out _));
    }

    private static SelfDescription Basis(SlotSet slots)
    {
        BusPacket.TryRead(PacketWriter.Gossip(PacketType.Meet, Header(slots, 1, 5), [Entry, Entry], Extensions), out BusPacket first);
        return SelfDescription.Of(first)!;
    }

    private static PacketHeader Header(SlotSet slots, uint incarnation, ulong sequence) => new()
    {
        Sender = new NodeId(new SeededRandom(1).Id()),
        Slots = slots.Bits,
        CurrentEpoch = 3,
        ConfigEpoch = 2,
        Address = "10.0.0.1",
        Port = 7000,
        BusPort = 17000,
        Flags = NodeFlags.Primary,
        MessageFlags = MessageFlags.ExtensionData,
        Badge = new HexadStatus(HexadFlags.ReadsShortPackets, 11, incarnation, sequence),
    };
}
