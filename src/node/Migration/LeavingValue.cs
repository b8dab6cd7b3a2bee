// A large value that MIGRATE sends step by step.
//
//   wait for a snapshot that has yet to write it ─▶ RESTORE-PART BEGIN ─┬─ accepted ─▶ ADD … END
//                                                                       └─ refused ──▶ measure the payload ─▶ one RESTORE
//
// RESTORE names the length of its payload first. So for Redis and Valkey the value is encoded twice, and never exists in
// a buffer here. The key is held, so both passes have the same length. Only a value that has expiring fields or
// idempotent IDs changes by itself: its payload is kept instead.
using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Persistence.Rdb;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Migration;

/// <summary>What a step of a <see cref="LeavingValue"/> came to.</summary>
internal enum LeavingStep
{
    /// <summary>A snapshot has yet to write the value.</summary>
    Waits,

    /// <summary>The target has been asked whether it takes parts: nothing more happens before its reply.</summary>
    Asked,

    Progressed,

    /// <summary>The last command has been sent, whose reply confirms the key.</summary>
    Sent,

    /// <summary>The key has expired or was evicted before anything was sent.</summary>
    Gone,

    /// <summary>See <see cref="LeavingValue.Fault"/>. The connection may be in the middle of a command.</summary>
    Failed,
}

/// <summary>One large value of a MIGRATE.</summary>
internal sealed class LeavingValue(
    NodeState node, PartSizes sizes, MigrateRequest request, MigrationConnection to, Database database, byte[] key, RdbForm form)
    : IDisposable
{
    private readonly DumpPayload _payload = new() { Form = form, Compresses = node.Options.RdbCompression };
    private readonly SnapshotPage _page = new();
    private readonly CommandEncoder _commands = new();
    private Stage _stage = to.LacksParts ? Stage.Measuring : Stage.Asking;
    private SnapshotWalk? _walk;
    private Queue<byte[]>? _kept;
    private UnixMs? _expiry;
    private long _payloadBytes;

    private enum Stage
    {
        Asking,
        Parts,
        Measuring,
        Whole,
    }

    public byte[] Key => key;

    /// <summary>After <see cref="LeavingStep.Failed"/>: the error for the client.</summary>
    public string Fault { get; private set; } = "";

    /// <summary>The target has replied to the question.</summary>
    public void Answered(bool takesParts) => _stage = takesParts ? Stage.Parts : Stage.Measuring;

    /// <summary>Does about 64 KB of work. <paramref name="parts"/> is the number of parts sent, each of which gets a reply.</summary>
    public LeavingStep Step(out int parts)
    {
        parts = 0;
        if (_stage == Stage.Whole && _kept is not null) return SendKept(_kept);
        if (_walk is null) return Start();
        var budget = new SliceBudget(1);
        _walk.NextPage(_page, ref budget);
        bool isLast = false;
        foreach (SnapshotRecord record in _page)
        {
            _payload.Add(record);
            isLast = record.IsLast;
        }

        LeavingStep step = _stage == Stage.Parts ? SendParts(isLast, out parts)
            : _stage == Stage.Measuring ? Measure(isLast)
            : SendWhole(_payload.Written, isLast);
        _payload.Forget();
        return step;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _walk?.Cancel();
        _payload.Dispose();
    }

    private LeavingStep Start()
    {
        EntryRef entry = database.Peek(key);
        if (!entry.Found) return LeavingStep.Gone;
        _walk = node.Databases.ValueWalks.TryStart(database, entry);
        if (_walk is null) return LeavingStep.Waits;
        _expiry = entry.TryGetExpiry(out UnixMs expiry) ? expiry : null;
        if (_stage == Stage.Whole)
        {
            BeginWhole();
            return LeavingStep.Progressed;
        }

        ObjectEncoding encoding = node.Databases.Collections.CapturedEncodingOf(entry);
        if (encoding is ObjectEncoding.HashTableWithExpiry or ObjectEncoding.ListpackWithExpiry or ObjectEncoding.ExtendedStream)
            _kept = [];
        if (_stage == Stage.Measuring) return LeavingStep.Progressed;
        PartSizes.Begin(_commands, key, "BEGIN"u8, request.Replaces ? 1 : 0);
        if (request.Replaces) _commands.Add("REPLACE"u8);
        SendCommands();
        return LeavingStep.Asked;
    }

    private LeavingStep SendParts(bool isLast, out int parts)
    {
        parts = sizes.Add(_commands, key, _payload.Version, _payload.Written);
        if (isLast)
        {
            PartSizes.Begin(_commands, key, "END"u8, request.Replaces ? 2 : 1);
            _commands.Add(TtlMs);
            if (request.Replaces) _commands.Add("REPLACE"u8);
        }

        SendCommands();
        return isLast ? LeavingStep.Sent : LeavingStep.Progressed;
    }

    private LeavingStep Measure(bool isLast)
    {
        _payloadBytes += _payload.Written.Length;
        _kept?.Enqueue(_payload.Written.ToArray());
        if (_kept is not null && _payloadBytes > node.Options.ProtoMaxBulkBytes)
            return Fail("ERR The value is larger than proto-max-bulk-len, and the target cannot take it in parts");
        if (!isLast) return LeavingStep.Progressed;
        _walk!.Cancel();
        (_walk, _stage) = (null, Stage.Whole);
        if (_kept is not null) BeginWhole();
        return LeavingStep.Progressed;
    }

    private void BeginWhole()
    {
        to.Command(request.Replaces ? 5 : 4);
        to.Add(node.Options.IsSharded ? "RESTORE-ASKING"u8 : "RESTORE"u8);
        to.Add(key);
        to.Add(TtlMs);
        to.BeginArgument(_payloadBytes);
    }

    private LeavingStep SendKept(Queue<byte[]> kept)
    {
        byte[] next = kept.Dequeue();
        return SendWhole(next, isLast: kept.Count == 0);
    }

    private LeavingStep SendWhole(ReadOnlySpan<byte> bytes, bool isLast)
    {
        _payloadBytes -= bytes.Length;
        if (_payloadBytes < 0 || (isLast && _payloadBytes > 0)) return Fail("TRYAGAIN The value has changed while it was sent");
        to.Write(bytes);
        if (!isLast) return LeavingStep.Progressed;
        to.Write("\r\n"u8);
        if (request.Replaces) to.Add("REPLACE"u8);
        return LeavingStep.Sent;
    }

    private long TtlMs => _expiry is { } expiry ? Math.Max(1, expiry.Value - node.Databases.Now.Value) : 0;

    private void SendCommands()
    {
        to.Write(_commands.Bytes);
        _commands.Clear();
    }

    private LeavingStep Fail(string error)
    {
        Fault = error;
        return LeavingStep.Failed;
    }
}
