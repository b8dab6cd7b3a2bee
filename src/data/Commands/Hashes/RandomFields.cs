// HRANDFIELD: random fields, each with the same probability. RandomMembers explains how several distinct ones are chosen.
//
// Expired fields are never chosen. In a hash that has some, they are skipped when they are drawn. If that happens too often, the choice is
// made from a list of the others.
using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class RandomFields
{
    private const int DrawsPerField = 8;
    private const int SpareDraws = 32;
    private const int MaxKeptFields = 16 * 1024;

    [Command("HRANDFIELD", arity: -2, Flags.ReadOnly, Group.Hash, since: "6.2.0",
        syntax: "key:key [options:{count:integer [WITHVALUES]}]",
        Summary = "Returns random fields of a hash, optionally with their values.",
        Complexity = "O(N) where N is the number of fields returned.", Tips = "nondeterministic_output")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void HRandField(ref CommandContext call)
    {
        bool withValues = call.Count == 4;
        long count = 0;
        if (call.Count > 2 && !TryCount(ref call, out count)) return;
        EntryRef entry = call.Find(call[1]);
        if (!call.Holds(entry, ObjectType.Hash)) return;
        HashView hash = entry.Found ? HashView.Of(call, entry) : default;
        if (entry.Found && hash.HasExpired && (count != 0 || call.Count == 2))
        {
            ReplyLive(ref call, hash, call.Count == 2 ? 1 : count, withValues);
        }
        else if (call.Count == 2)
        {
            if (entry.Found) call.Reply.Bulk(Any(call.Services, hash).Name);
            else call.Reply.Null();
        }
        else if (!entry.Found || count == 0) call.Reply.Array(0);
        else if (count < 0) ReplyAny(ref call, hash, -count, withValues);
        else ReplyDifferent(ref call, hash, count, withValues);
    }

    private static bool TryCount(ref CommandContext call, out long count)
    {
        if (!RandomMembers.TryCount(ref call, 2, out count)) return false;
        bool fits = call.Count < 4 || (count >= -(long.MaxValue / 2) && count <= long.MaxValue / 2);
        if (call.Count > 4 || (call.Count == 4 && !call.IsKeyword(3, "WITHVALUES"u8))) call.Reply.Error(ErrorReplies.Syntax);
        else if (!fits) call.Reply.Error(ErrorReplies.OutOfRange);
        else return true;
        return false;
    }

    private static HashField Any(CommandServices services, HashView hash)
    {
        SeededRandom random = services.SeededRandom;
        if (hash.Encoding == ObjectEncoding.HashTable) return HashView.Of(services.Databases.Collections.Members.Random(hash.Root, random));
        int width = hash.Encoding == ObjectEncoding.Listpack ? 2 : 3;
        return FieldAt(hash, Listpack.Seek(hash.Packed, random.Below(hash.Count) * width));
    }

    private static void Begin(ref CommandContext call, long count, bool withValues) =>
        call.Reply.Array(withValues && !call.Reply.Resp3 ? count * 2 : count);

    private static void Reply(ref CommandContext call, scoped HashField field, bool withValues)
    {
        if (withValues && call.Reply.Resp3) call.Reply.Array(2);
        call.Reply.Bulk(field.Name);
        if (withValues) call.Reply.Bulk(field.Value);
    }

    private static void ReplyAny(ref CommandContext call, scoped HashView hash, long count, bool withValues)
    {
        if (!RandomMembers.MayRepeat(call.Reply, count)) return;
        Begin(ref call, count, withValues);
        for (; count > 0 && !call.Reply.IsCut; count--) Reply(ref call, Any(call.Services, hash), withValues);
    }

    private static void ReplyDifferent(ref CommandContext call, scoped HashView hash, long count, bool withValues)
    {
        long left = hash.Count, wanted = Math.Min(count, left);
        Begin(ref call, wanted, withValues);
        if (wanted == 1)
        {
            Reply(ref call, Any(call.Services, hash), withValues);
            return;
        }

        if (hash.Encoding == ObjectEncoding.HashTable && !RandomMembers.IsManyOf(wanted, left))
        {
            var chosen = new ChosenNumbers(call.Services, wanted);
            for (; wanted > 0; wanted--) Reply(ref call, HashView.Of(RandomMembers.Draw(call.Services, hash.Root, chosen)), withValues);
            return;
        }

        foreach (HashField field in hash)
        {
            if (!RandomMembers.IsChosen(call.Services.SeededRandom, wanted, left--)) continue;
            Reply(ref call, field, withValues);
            if (--wanted == 0) return;
        }
    }

    private static void ReplyLive(ref CommandContext call, scoped HashView hash, long count, bool withValues)
    {
        List<nint> live = call.Services.LiveFields;
        bool isDrawn = TryDrawLive(call.Services, hash, count, live);
        if (!isDrawn) ListLive(hash, live);
        long wanted = count < 0 && live.Count > 0 ? -count : Math.Min(Math.Abs(count), live.Count);
        if (count < 0 && !RandomMembers.MayRepeat(call.Reply, wanted)) return;
        if (call.Count > 2) Begin(ref call, wanted, withValues);
        else if (wanted == 0) call.Reply.Null();
        for (int i = 0; i < wanted && !call.Reply.IsCut; i++)
        {
            int from = count < 0 ? 0 : i;
            int chosen = isDrawn ? i : from + call.Services.SeededRandom.Below(live.Count - from);
            Reply(ref call, FieldAt(hash, live[chosen]), withValues);
            if (count > 0) live[chosen] = live[i];
        }

        live.Clear();
        if (live.Capacity > MaxKeptFields) live.Capacity = 0;
    }

    private static bool TryDrawLive(CommandServices services, scoped HashView hash, long count, List<nint> live)
    {
        long wanted = Math.Abs(count);
        if (hash.Encoding != ObjectEncoding.HashTable || wanted > hash.Count / DrawsPerField) return false;
        var chosen = new ChosenNumbers(services, Math.Max(count, 0));
        live.Clear();
        for (long draws = wanted * DrawsPerField + SpareDraws; draws > 0 && live.Count < wanted; draws--)
        {
            Member member = services.Databases.Collections.Members.Random(hash.Root, services.SeededRandom);
            if (!hash.IsExpired(member.ExpiryMs) && (count < 0 || chosen.Add(member.Block))) live.Add(member.Block);
        }

        return live.Count == wanted;
    }

    private static void ListLive(scoped HashView hash, List<nint> live)
    {
        live.Clear();
        for (HashWalk walk = hash.GetEnumerator(); walk.MoveNext();)
            if (!hash.IsExpired(walk.Current.ExpiryMs)) live.Add(walk.Position);
    }

    private static HashField FieldAt(HashView hash, nint position)
    {
        if (hash.Encoding == ObjectEncoding.HashTable) return HashView.Of(new Member(position));
        ListpackElement name = Listpack.Read(hash.Packed, (int)position, out int at);
        return new HashField(name, Listpack.Read(hash.Packed, at), 0);
    }
}
