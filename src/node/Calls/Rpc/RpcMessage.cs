using System;
using System.Text;
using Hexad.Wire;
using Hexad.Wire.Bus;

namespace Hexad.Calls;

/// <summary>An RPC request as it travels: five fields, each after its length in 32 bits.</summary>
internal readonly record struct RpcMessage(string Topic, ClientName Client, ClientSettings Settings, SlotSet? Slots, byte[] Body)
{
    /// <summary>Null if the bytes are malformed. No string is made for a topic that equals <paramref name="likelyTopic"/>.</summary>
    public static RpcMessage? Read(ReadOnlySpan<byte> bytes, string likelyTopic = "")
    {
        var fields = new FieldReader(bytes);
        ReadOnlySpan<byte> name = fields.Bytes32();
        string topic = Ascii.Equals(name, likelyTopic) ? likelyTopic : Encoding.Latin1.GetString(name);
        if (ClientName.Read(fields.Bytes32()) is not { } client || ClientSettings.Read(fields.Bytes32()) is not { } settings) return null;
        ReadOnlySpan<byte> slots = fields.Bytes32(), body = fields.Bytes32();
        fields.Require(slots.Length is 0 or SlotSet.Bytes);
        return fields.HasFailed ? null : new RpcMessage(topic, client, settings, slots.IsEmpty ? null : SlotSets.Of(slots), body.ToArray());
    }

    /// <summary>Writes all that precedes the bytes of the body.</summary>
    public FieldWriter WriteHeader(FieldWriter fields)
    {
        fields.Int32(Topic.Length).RawText(Topic);
        Client.Write(fields.Int32(Client.Length));
        Settings.Write(fields.Int32(Settings.Length));
        return fields.Bytes32(Slots is null ? default : Slots.Bits).Int32(Body.Length);
    }
}
