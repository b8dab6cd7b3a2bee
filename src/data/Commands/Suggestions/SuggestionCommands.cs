// FT.SUG*: completions for what a user has begun to type. They are keys of their own, and need no index.
using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using static Hexad.Commands.SketchCalls;

namespace Hexad.Commands;

internal static class SuggestionCommands
{
    private const ObjectType Suggestions = ObjectType.Suggestions;
    private const int DefaultResults = 5, TrimRatio = 10;

    [Command("FT.SUGADD", arity: -4, Writes, Group.Module, Since, syntax: "key:key string score:double [INCR] [PAYLOAD payload]",
        Categories = Acl.Search, Summary = "Adds a string to a set of suggestions, or changes its score.", Complexity = "O(log N)")]
    [Key(1, Updated)]
    internal static void Add(ref CommandContext call)
    {
        bool increments = false;
        ReadOnlySpan<byte> payload = default;
        for (int i = 4; i < call.Count; i++)
        {
            if (call.IsKeyword(i, "INCR"u8)) increments = true;
            else if (call.IsKeyword(i, "PAYLOAD"u8) && i + 1 < call.Count) payload = call[++i];
            else if (!RefuseArgument(call, i)) return;
        }

        EntryRef entry = call.FindForWrite(call[1]);
        if ((entry.Found && !call.Holds(entry, Suggestions)) || !TryReal(call, 3, "ERR invalid score"u8, out double given)) return;
        var tree = new SuggestionTree(entry.Found ? entry.Root : 0);
        float score = (float)given;
        if (increments && entry.Found && tree.Find(call[2]) is var slot and not 0) score += tree.ScoreOf(slot);
        if (float.IsNaN(score) || !SuggestionSets.Fits(call[2]))
        {
            // Redis drops such a string without a word, and propagates the call.
            RefuseItem(call, float.IsNaN(score) ? "ERR invalid score"u8 : "ERR a suggestion must have 1 to 255 characters"u8);
            return;
        }

        SuggestionSets sets = SetsOf(call);
        CollectionEdit edit = entry.Found ? call.Db.Edit(ref entry) : call.Db.Build(Suggestions);
        if (!entry.Found) edit.Become(ObjectEncoding.Native, sets.Create());
        sets.Set(edit.Root, call[2], score, payload);
        long count = sets.CountOf(edit.Root);
        Finish(call, ref edit, ref entry);
        call.Reply.Integer(count);
    }

    [Command("FT.SUGDEL", arity: 3, Flags.Write | Flags.Module, Group.Module, Since, syntax: "key:key string", Categories = Acl.Search,
        Summary = "Removes a string from a set of suggestions.", Complexity = "O(log N)")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void Delete(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (entry.Found && !call.Holds(entry, Suggestions)) return;
        int slot = entry.Found ? new SuggestionTree(entry.Root).Find(call[2]) : 0;
        if (slot != 0)
        {
            CollectionEdit edit = call.Db.Edit(ref entry);
            SetsOf(call).Remove(edit.Root, slot);
            bool isEmpty = new SuggestionTree(edit.Root).Count == 0;
            CollectionWrites.Finish(call, ref edit, ref entry, call[1], isEmpty, EventClass.Module, call.Row.Name, 1);
        }

        call.Reply.Integer(slot != 0 ? 1 : 0);
    }

    [Command("FT.SUGLEN", arity: 2, Reads, Group.Module, Since, syntax: "key:key", Categories = Acl.Search,
        Summary = "Returns the number of strings in a set of suggestions.", Complexity = "O(1)")]
    [Key(1, Read)]
    internal static void Length(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!entry.Found || call.Holds(entry, Suggestions)) call.Reply.Integer(entry.Found ? new SuggestionTree(entry.Root).Count : 0);
    }

    [Command("FT.SUGGET", arity: -3, Reads, Group.Module, Since,
        syntax: "key:key prefix [FUZZY] [WITHSCORES] [WITHPAYLOADS] [TRIM] [MAX max:integer]", Categories = Acl.Search,
        Summary = "Returns the best suggestions that begin with a prefix.", Complexity = "Typically O(M log N) for M results.")]
    [Key(1, Read)]
    internal static void Get(ref CommandContext call)
    {
        bool isFuzzy = false, hasScores = false, hasPayloads = false, trims = false, isValid = true;
        long max = DefaultResults;
        for (int i = 3; i < call.Count && isValid; i++)
        {
            if (call.IsKeyword(i, "FUZZY"u8)) isFuzzy = true;
            else if (call.IsKeyword(i, "WITHSCORES"u8)) hasScores = true;
            else if (call.IsKeyword(i, "WITHPAYLOADS"u8)) hasPayloads = true;
            else if (call.IsKeyword(i, "TRIM"u8)) trims = true;
            else if (!call.IsKeyword(i, "MAX"u8) || i + 1 == call.Count) isValid = RefuseArgument(call, i);
            else isValid = TryWhole(call, ++i, 1, uint.MaxValue, "ERR MAX must be a positive integer"u8, out max);
        }

        if (!isValid || !(call[2].IsEmpty || SuggestionSets.Fits(call[2]) || Refuse(call, "ERR Invalid query length"u8))) return;
        EntryRef entry = call.Find(call[1]);
        if (!entry.Found) call.Reply.Array(0);
        if (!entry.Found || !call.Holds(entry, Suggestions)) return;
        var tree = new SuggestionTree(entry.Root);
        var search = new SuggestionSearch(tree, call[2], isFuzzy);
        List<(float Rank, int Slot)> best = [];
        while (best.Count < max && search.TryNext(out (float Rank, int Slot) next))
        {
            if (trims && best.Count > 0 && next.Rank < best[0].Rank / TrimRatio) break;
            best.Add(next);
        }

        call.Reply.Array(best.Count * (1L + (hasScores ? 1 : 0) + (hasPayloads ? 1 : 0)));
        foreach ((float rank, int slot) in best)
        {
            call.Reply.Bulk(tree.TextOf(slot));
            if (hasScores) call.Reply.Double(rank);
            if (hasPayloads && tree.PayloadOf(slot).IsEmpty) call.Reply.Null();
            else if (hasPayloads) call.Reply.Bulk(tree.PayloadOf(slot));
        }
    }

    private static SuggestionSets SetsOf(in CommandContext call) => (SuggestionSets)call.Db.Collections.Of(Suggestions);

    private static bool RefuseArgument(in CommandContext call, int index) =>
        Refuse(call, [.. "ERR Unknown argument `"u8, .. call[index][..Math.Min(call[index].Length, 128)], .. "`"u8]);
}
