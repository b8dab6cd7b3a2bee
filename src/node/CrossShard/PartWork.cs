// The commands of a part, as messages and intents hold them. A part with nothing to do has no bytes.
//
//   node, client, user?, RESP3, no-touch, room │ watched: (database, key)…
//   calls: (slot, database, trusted, RESP2, arguments…)… │ scripts…
using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.TransactionRules;
using Hexad.Wire.Resp;

namespace Hexad.CrossShard;

/// <summary>The client of a transaction, and the length of the replies that it takes from one shard.</summary>
internal readonly record struct Caller(NodeId Origin, long ClientId, string? User, bool Resp3, bool NoTouch, int RoomBytes);

/// <summary>A call whose arguments stay in the bytes of its part.</summary>
internal readonly record struct PartCall(int Slot, int Database, bool IsTrusted, bool IsResp2, byte[] Bytes, ArgumentRange[] Ranges)
{
    public Arguments Arguments => new(Bytes, Ranges);
}

/// <summary>The cache of scripts is no data, so a part that has been checked has the sources of those that its calls name.</summary>
internal sealed record PartWork(Caller Caller, KeyName[] Watched, PartCall[] Calls, int ScriptsAt, byte[][] Scripts)
{
    private static readonly PartWork Nothing = new(default, [], [], 0, []);

    public static byte[] Encode(Caller caller, IReadOnlyList<KeyName> watched, IReadOnlyList<SlotCall> calls)
    {
        if (watched.Count + calls.Count == 0) return [];
        Span<byte> origin = stackalloc byte[HexId.TextLength];
        caller.Origin.Value.Write(origin);
        Packer fields = new Packer().Bytes(origin).Number(caller.ClientId).Flag(caller.User is not null);
        if (caller.User is { } user) fields.Text(user);
        fields.Flag(caller.Resp3).Flag(caller.NoTouch).Number(caller.RoomBytes).Number(watched.Count);
        foreach (KeyName key in watched) fields.Number(key.Database).Bytes(key.Key);
        fields.Number(calls.Count);
        foreach (SlotCall call in calls)
        {
            fields.Number(call.Slot).Number(call.Database).Flag(call.IsTrusted).Flag(call.IsResp2).Number(call.Arguments.Length);
            foreach (byte[] argument in call.Arguments) fields.Bytes(argument);
        }

        return fields.Number(0).ToArray();
    }

    /// <summary>The bytes that it was decoded from, with these sources.</summary>
    public byte[] WithScripts(byte[] bytes, IReadOnlyCollection<byte[]> sources)
    {
        Packer fields = new Packer().Number(sources.Count);
        foreach (byte[] source in sources) fields.Bytes(source);
        return [.. bytes.AsSpan(0, ScriptsAt), .. fields.ToArray()];
    }

    /// <summary>Null if the bytes are malformed.</summary>
    public static PartWork? Decode(byte[] bytes)
    {
        if (bytes.Length == 0) return Nothing;
        var fields = new Unpacker(bytes);
        fields.Require(NodeId.TryParse(fields.Bytes(), out NodeId origin));
        var caller = new Caller(
            origin, fields.Number(), fields.Flag() ? fields.Text() : null, fields.Flag(), fields.Flag(), fields.Below(int.MaxValue));
        var watched = new KeyName[fields.Count()];
        for (int i = 0; i < watched.Length; i++) watched[i] = new KeyName(fields.Below(int.MaxValue), fields.Bytes().ToArray());
        var calls = new PartCall[fields.Count()];
        for (int i = 0; i < calls.Length; i++)
            calls[i] = new PartCall(fields.Slot(), fields.Below(int.MaxValue), fields.Flag(), fields.Flag(), bytes, ReadRanges(ref fields));
        int scriptsAt = fields.Position;
        byte[][] scripts = new byte[fields.Count()][];
        for (int i = 0; i < scripts.Length; i++) scripts[i] = fields.Bytes().ToArray();
        return fields.IsComplete ? new PartWork(caller, watched, calls, scriptsAt, scripts) : null;
    }

    private static ArgumentRange[] ReadRanges(ref Unpacker fields)
    {
        var ranges = new ArgumentRange[fields.Count()];
        fields.Require(ranges.Length > 0);
        for (int i = 0; i < ranges.Length; i++)
        {
            int length = fields.Bytes().Length;
            ranges[i] = new ArgumentRange(fields.Position - length, length);
        }

        return ranges;
    }
}
