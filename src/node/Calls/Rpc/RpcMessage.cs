using System;
using System.Text;
using Hexad.Wire;
using Hexad.Wire.Bus;

namespace Hexad.Calls;

/// <summary>An RPC request as it travels: five fields, each after its length in 32 bits.</summary>
internal readonly record struct RpcMessage(string Topic, ClientName Client, ClientSettings Settings, SlotSet? Slots, byte[] Body)
{
    /// <summary>Null if the bytes are malformed. No string is made for a topic that equals <paramref name="likelyTopic"/>.</summary>
    public static RpcMessage? Read(ReadOnlySpan<byte> bytes, string likelyTopic = "") =>
        ReadHeader(bytes, likelyTopic, out int bodyAt, out int length) is { } header && length <= bytes.Length - bodyAt
            ? header with { Body = bytes.Slice(bodyAt, length).ToArray() }
            : null;

    /// <summary>The same without the body, which need not be there.</summary>
    public static RpcMessage? ReadHeader(ReadOnlySpan<byte> bytes, string likelyTopic, out int bodyAt, out int bodyLength)
    {
        var fields = new FieldReader(bytes);
        ReadOnlySpan<byte> name = fields.Bytes32();
        string topic = Ascii.Equals(name, likelyTopic) ? likelyTopic : Encoding.Latin1.GetString(name);
        ClientName? client = ClientName.Read(fields.Bytes32());
        ClientSettings? settings = ClientSettings.Read(fields.Bytes32());
        ReadOnlySpan<byte> slots = fields.Bytes32();
        (bodyLength, bodyAt) = (fields.Int32(), fields.Position);
        fields.Require(slots.Length is 0 or SlotSet.Bytes && (uint)bodyLength <= Frame.MaxMessageBytes);
        return fields.HasFailed || client is null || settings is null ? null
            : new RpcMessage(topic, client.Value, settings, slots.IsEmpty ? null : SlotSets.Of(slots), []);
    }

    /// <summary>Writes all that precedes the bytes of the body.</summary>
    public FieldWriter WriteHeader(FieldWriter fields, int bodyLength)
    {
        fields.Int32(Topic.Length).RawText(Topic);
        Client.Write(fields.Int32(Client.Length));
        Settings.Write(fields.Int32(Settings.Length));
        return fields.Bytes32(Slots is null ? default : Slots.Bits).Int32(bodyLength);
    }
}
