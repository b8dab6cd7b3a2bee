// The calls of a part, as requests and intents hold them. A part with nothing to do has no bytes.
//
//   node, client, user?, RESP3, no-touch, room │ watched: (database, key)…
//   calls: (slot, database, trusted, options, user?, arguments…)… │ scripts… │ further clients…, if there are any
//
// The slot of a call with keys of several slots is 16384.
using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.TransactionRules;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.CrossShard;

/// <summary>The client of a transaction, and the length of the replies that it takes from one shard.</summary>
internal readonly record struct Caller(NodeId Origin, long ClientId, string? User, bool Resp3, bool NoTouch, int RoomBytes)
{
    /// <summary>For a combined transaction that writes: its other clients, whose WAIT has to cover it too.</summary>
    public long[]? FurtherClientIds { get; init; }

    /// <summary>The name of the user of one of its calls.</summary>
    public string? UserOf(in TransactionCall call) => call.User?.Split(' ', 2)[0] ?? User;
}

/// <summary>The work of a part, decoded. The arguments of its calls stay in its bytes.</summary>
internal sealed class PartWork : Work
{
    // The bits in the options of a call.
    private const int InResp2 = 1, WithMessages = 2, InvertsNoTouch = 4, HasUser = 8, IsPredicted = 16;

    private static readonly PartWork Nothing = new(default);

    private int _scriptsAt;

    private PartWork(ReadOnlyMemory<byte> bytes) : base(bytes)
    {
    }

    public Caller Caller { get; private init; }

    public KeyName[] Watched { get; private init; } = [];

    public TransactionCall[] Calls { get; private init; } = [];

    /// <summary>The cache of scripts is no data, so a part that has been checked has the sources of those that its calls name.</summary>
    public byte[][] Scripts { get; private init; } = [];

    /// <summary>The command of each call, once this node has found that all of them fit into a transaction.</summary>
    public CommandRow[]? Rows { get; set; }

    /// <summary>Null if the bytes are malformed.</summary>
    public static PartWork? Of(Work work) => work as PartWork ?? Decode(work.Bytes);

    /// <summary>Begins the bytes. Each call follows with <see cref="WriteCall"/> and its arguments, and then <see cref="End"/>.</summary>
    public static FieldWriter Begin(Caller caller, IReadOnlyList<KeyName> watched, int callCount, int callBytes)
    {
        const int CallerBytes = 128, IdBytes = 10;
        int capacity = CallerBytes + IdBytes * (caller.FurtherClientIds?.Length ?? 0) + callBytes;
        Span<byte> origin = stackalloc byte[HexId.TextLength];
        caller.Origin.Value.Write(origin);
        FieldWriter fields = new FieldWriter(capacity).Bytes(origin).Number(caller.ClientId).Flag(caller.User is not null);
        if (caller.User is { } user) fields.Text(user);
        fields.Flag(caller.Resp3).Flag(caller.NoTouch).Number(caller.RoomBytes).Number(watched.Count);
        for (int i = 0; i < watched.Count; i++) fields.Number(watched[i].Database).Bytes(watched[i].Key);
        return fields.Number(callCount);
    }

    public static void WriteCall(FieldWriter fields, in TransactionCall call, int slot, int argumentCount)
    {
        int options = (call.IsResp2 ? InResp2 : 0) | (call.ReturnsMessages ? WithMessages : 0) | (call.InvertsNoTouch ? InvertsNoTouch : 0)
            | (call.User is null ? 0 : HasUser) | (call.IsPredicted ? IsPredicted : 0);
        fields.Number(slot < 0 ? SlotIndex.Count : slot).Number(call.Database).Flag(call.IsTrusted).Number(options);
        if (call.User is { } user) fields.Text(user);
        fields.Number(argumentCount);
    }

    public static Work End(FieldWriter fields, Caller caller)
    {
        fields.Number(0);
        if (caller.FurtherClientIds is not { } ids) return new Work(fields.ToMemory());
        fields.Number(ids.Length);
        foreach (long id in ids) fields.Number(id);
        return new Work(fields.ToMemory());
    }

    /// <summary>The same work with the sources of scripts.</summary>
    public PartWork WithScripts(IReadOnlyCollection<byte[]> sources)
    {
        FieldWriter fields = new FieldWriter().Number(sources.Count);
        foreach (byte[] source in sources) fields.Bytes(source);
        PartWork work = Decode((byte[])[.. Bytes.Span[.._scriptsAt], .. fields.ToArray()])!;
        work.Rows = Rows;
        return work;
    }

    /// <summary>The command of a call; null if this node does not know it.</summary>
    public CommandRow? RowOf(CommandSet commands, int index) => Rows?[index] ?? commands.Find(Calls[index].Arguments);

    private static PartWork? Decode(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length == 0) return Nothing;
        var fields = new FieldReader(bytes.Span);
        fields.Require(NodeId.TryParse(fields.Bytes(), out NodeId origin));
        var caller = new Caller(
            origin, fields.Number(), fields.Flag() ? fields.Text() : null, fields.Flag(), fields.Flag(), fields.Below(int.MaxValue));
        KeyName[] watched = fields.Count() is > 0 and int watchedCount ? new KeyName[watchedCount] : [];
        for (int i = 0; i < watched.Length; i++) watched[i] = new KeyName(fields.Below(int.MaxValue), fields.Bytes().ToArray());
        TransactionCall[] calls = ReadCalls(ref fields, bytes);
        int scriptsAt = fields.Position;
        byte[][] scripts = fields.Count() is > 0 and int scriptCount ? new byte[scriptCount][] : [];
        for (int i = 0; i < scripts.Length; i++) scripts[i] = fields.Bytes().ToArray();
        if (!fields.IsComplete) caller = caller with { FurtherClientIds = new long[fields.Count()] };
        foreach (ref long id in caller.FurtherClientIds.AsSpan()) id = fields.Number();
        return !fields.IsComplete ? null
            : new PartWork(bytes) { Caller = caller, Watched = watched, Calls = calls, Scripts = scripts, _scriptsAt = scriptsAt };
    }

    // Calls share an array for the ranges of their arguments, as far as they fit.
    private static TransactionCall[] ReadCalls(ref FieldReader fields, ReadOnlyMemory<byte> bytes)
    {
        const int MaxSharedRanges = 256;
        var calls = new TransactionCall[fields.Count()];
        Memory<ArgumentRange> room = default;
        for (int i = 0; i < calls.Length; i++)
        {
            (int slot, int database) = (fields.Below(SlotIndex.Count + 1), fields.Below(int.MaxValue));
            (bool isTrusted, int options) = (fields.Flag(), fields.UpTo(InResp2 | WithMessages | InvertsNoTouch | HasUser | IsPredicted));
            (string? user, int count) = ((options & HasUser) != 0 ? fields.Text() : null, fields.Count());
            fields.Require(count > 0);
            if (count > room.Length) room = new ArgumentRange[Math.Max(count, Math.Min((long)count * (calls.Length - i), MaxSharedRanges))];
            foreach (ref ArgumentRange range in room.Span[..count])
            {
                int length = fields.Bytes().Length;
                range = new ArgumentRange(fields.Position - length, length);
            }

            calls[i] = new TransactionCall(slot == SlotIndex.Count ? TransactionCall.SeveralSlots : slot, database, bytes, room[..count])
            {
                IsTrusted = isTrusted,
                IsResp2 = (options & InResp2) != 0,
                ReturnsMessages = (options & WithMessages) != 0,
                InvertsNoTouch = (options & InvertsNoTouch) != 0,
                IsPredicted = (options & IsPredicted) != 0,
                User = user,
            };
            room = room[count..];
        }

        return calls;
    }
}
