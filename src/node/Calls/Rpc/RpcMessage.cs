using System;
using System.Text;
using Hexad.Wire;
using Hexad.Wire.Bus;

namespace Hexad.Calls;

/// <summary>An RPC request as it travels: five fields, each after its length in 32 bits.</summary>
internal readonly record struct RpcMessage(string Topic, ClientName Client, ClientSettings Settings, SlotSet? Slots, byte[] Body)
{
    public static RpcMessage? Read(ReadOnlySpan<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        string topic = Encoding.Latin1.GetString(fields.Bytes32());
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
