// Commands whose writes depend on what exists. The read phase copies one element at most. Wherever possible the command itself then runs
// with fewer keys, so that replies, errors and notifications are its own.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;

namespace Hexad.OneServer;

/// <summary>The plans of commands with <see cref="Route.Conditional"/>.</summary>
internal static class ConditionalPlans
{
    /// <summary>The plan of a call, in its form that does not block.</summary>
    public static Plan PlanOf(ClientCall request, ScratchKeyspace scratch)
    {
        AcrossSlots kind = request.Row.AcrossSlots;
        if (kind == AcrossSlots.ReadStreams) return StreamReads.PlanOf(request, scratch);
        if (kind == AcrossSlots.SetAllOrNone) return AllOrNone(request, scratch);
        if (kind == AcrossSlots.MoveMember) return SetMove(request);
        byte[] withoutKeys = scratch.ReplyWithoutKeys(request);
        if (RawReply.IsError(withoutKeys)) return Plan.Answer(withoutKeys);
        return kind == AcrossSlots.PopFirst ? Pop(request, request.Keys.Count) : ListMove(request, withoutKeys);
    }

    /// <summary>A valid pop, as if it had only its first keys. What it takes from these, it would also take with all.</summary>
    public static Plan Pop(ClientCall request, int keyCount)
    {
        List<CallKey> keys = request.Keys[..keyCount];
        if (keys.TrueForAll(key => key.Slot == keys[0].Slot)) return Plan.Of(request.With(keys));
        return request.Read(keys, keys.ConvertAll(static key => key.Call("TYPE")), types =>
            Array.FindIndex(types, Exists) is >= 0 and var first
                ? Plan.Of(request.With([keys[first]]))
                : Plan.Answer(RawReply.NullArray(request.IsResp3)));
    }

    /// <summary>Whether a reply to TYPE is that of a key.</summary>
    public static bool Exists(byte[] type) => !RawReply.TextOf(type).SequenceEqual("none"u8);

    private static bool IsOther(byte[] type, ReadOnlySpan<byte> wanted) => Exists(type) && !RawReply.TextOf(type).SequenceEqual(wanted);

    // [B]LMOVE source destination LEFT|RIGHT LEFT|RIGHT [timeout], or [B]RPOPLPUSH source destination [timeout]
    private static Plan ListMove(ClientCall request, byte[] nothing)
    {
        (CallKey source, CallKey target) = (request.Keys[0], request.Keys[1]);
        bool namesEnds = request.Words.Length > 4;
        bool fromHead = namesEnds && Ascii.EqualsIgnoreCase(request.Words[3], "LEFT"u8);
        bool toHead = !namesEnds || Ascii.EqualsIgnoreCase(request.Words[4], "LEFT"u8);
        return request.Read(request.Keys, [source.Call("LINDEX", ClientCall.Word(fromHead ? 0 : -1)), target.Call("TYPE")], seen =>
        {
            if (RawReply.IsNull(seen[0])) return Plan.Answer(nothing);
            if (RawReply.IsError(seen[0]) || IsOther(seen[1], "list"u8)) return Plan.Answer(RawReply.WrongType);
            byte[] element = RawReply.TextOf(seen[0]).ToArray();
            return Plan.Of([target.Call(toHead ? "LPUSH" : "RPUSH", element), source.Call(fromHead ? "LPOP" : "RPOP")], seen[0]);
        });
    }

    // SMOVE source destination member
    private static Plan SetMove(ClientCall request)
    {
        (CallKey source, CallKey target, byte[] member) = (request.Keys[0], request.Keys[1], request.Words[3]);
        return request.Read(request.Keys, [source.Call("TYPE"), target.Call("TYPE"), source.Call("SISMEMBER", member)], seen =>
        {
            if (Exists(seen[0]) && (IsOther(seen[0], "set"u8) || IsOther(seen[1], "set"u8))) return Plan.Answer(RawReply.WrongType);
            return Plan.Of(RawReply.NumberOf(seen[2]) == 0 ? [] : [source.Call("SREM", member), target.Call("SADD", member)], seen[2]);
        });
    }

    // MSETNX key value …, or MSETEX count key value … [NX | XX] [expiration]
    private static Plan AllOrNone(ClientCall request, ScratchKeyspace scratch)
    {
        int end = request.Keys[^1].At + 2;
        bool isCounted = request.Row.Keys[0].Find == KeyFind.KeyNum;
        if (end > request.Words.Length || (isCounted && !(NumberText.TryInt64(request.Words[1], out long n) && n == request.Keys.Count)))
            return Plan.Answer(scratch.ReplyWithoutKeys(request));
        Plan all = Plan.Of(request.BySlot().ConvertAll(request.With), RawReply.Integer(1));
        bool mustExist = HasOption("XX");
        if (isCounted && !mustExist && !HasOption("NX")) return all;
        return request.Read(request.Keys, request.Keys.ConvertAll(static key => key.Call("TYPE")), types =>
            Array.FindIndex(types, type => Exists(type) != mustExist) is >= 0 and var obstacle
                ? Plan.Answer(Declined(request.Keys[obstacle]))
                : all);

        bool HasOption(string name) => request.Words.Skip(end).Any(word => Ascii.EqualsIgnoreCase(word, name));

        byte[] Declined(CallKey key) =>
            RawReply.FirstError([scratch.ReplyWithoutKeys(request, request.With([key]))]) ?? RawReply.Integer(0);
    }
}
