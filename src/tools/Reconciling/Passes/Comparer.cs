using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Reconciling;

internal enum Verdict
{
    Missing,
    Equal,
    Different,
}

/// <summary><paramref name="PresentBytes"/> is the memory of the target's value.</summary>
internal readonly record struct Comparison(Entry Key, Verdict Verdict, long PresentBytes);

/// <summary>
/// Compares the keys of a source's database with those of the target. It asks the cheapest question that decides a key: whether it exists,
/// its deadline, its size, its payload, and last what that payload means. A value that cannot be read counts as different.
/// </summary>
internal sealed class Comparer(Reconciliation work, ISourceDatabase source, Pass pass)
{
    // Encodings differ in size, but those of a large value not by this factor.
    private const int UnlikeSizeFactor = 8;

    private const byte StringType = 0;

    // Another deadline alone is no reason to refuse a key, or to keep both versions.
    private bool Overwrites => work.Policy.Different == Act.Write;

    /// <summary>Takes the keys of a page. It loads those that lack their payloads, no more than a page of them at a time.</summary>
    public IEnumerable<List<Comparison>> Compare(List<Entry> keys)
    {
        if (keys.FindAll(static key => !key.Payload.IsEmpty) is [_, ..] loaded) yield return CompareLoaded(loaded);
        if (keys.FindAll(static key => key.Payload.IsEmpty) is not [_, ..] large) yield break;
        foreach (List<Entry> some in Runs.Of(work.Budget.PageBytes, large.Select(static key => (key, key.MemoryBytes))))
            yield return CompareLoaded(source.Load(some));
    }

    private static ReadOnlySpan<byte> ValueIn(ReadOnlySpan<byte> payload) =>
        payload[..Math.Max(0, payload.Length - ValueParts.FooterBytes)];

    private List<Comparison> CompareLoaded(List<Entry> keys)
    {
        Presence?[] found = work.Target.Find(source.Number, keys);
        List<Comparison> results = [.. keys.Zip(found, static (key, it) =>
            new Comparison(key, it is null ? Verdict.Missing : Verdict.Different, it?.Bytes ?? 0))];
        IEnumerable<(int, long)> readable = Enumerable.Range(0, keys.Count)
            .Where(i => found[i] is { } it && MayBeEqual(keys[i], it)).Select(i => (i, found[i]!.Value.Bytes));
        foreach (List<int> some in Runs.Of(work.Budget.PageBytes, readable))
        {
            foreach (int i in EqualAmong(keys, some)) results[i] = results[i] with { Verdict = Verdict.Equal };
        }

        return results;
    }

    private bool MayBeEqual(Entry key, Presence present) => !key.Payload.IsEmpty && (!Overwrites || key.DeadlineMs == present.DeadlineMs)
        && (present.Bytes <= ValueParts.WholeBytes || present.Bytes < UnlikeSizeFactor * key.MemoryBytes);

    private List<int> EqualAmong(List<Entry> keys, List<int> indexes)
    {
        List<int> equal = [];
        List<(int Index, Entry Other)> doubtful = [];
        foreach ((int i, byte[] payload) in indexes.Zip(work.Target.Dump(source.Number, indexes.ConvertAll(i => keys[i]))))
        {
            if (ValueIn(payload).SequenceEqual(ValueIn(keys[i].Payload.Span))) equal.Add(i);
            else if (payload.Length > 0 && IsWorthAsking(keys[i].Payload.Span, payload))
                doubtful.Add((i, keys[i] with { Payload = payload }));
        }

        if (doubtful.Count == 0) return equal;
        bool[] areEqual = source.AreEqual(doubtful.ConvertAll(it => keys[it.Index]), doubtful.ConvertAll(static it => it.Other));
        return [.. equal, .. doubtful.Where((_, at) => areEqual[at]).Select(static it => it.Index)];
    }

    // Overwriting an equal value is harmless, and faster than that question. It is asked only if the elements may have another order.
    private bool IsWorthAsking(ReadOnlySpan<byte> own, byte[] other) =>
        pass == Pass.Survey || !Overwrites || (own.Length == other.Length && own[0] != StringType);
}
