using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>An entry of <see cref="RelatedKeys"/>: some prefixes, and what has happened to the calls that use them together.</summary>
public sealed class KeyRelation
{
    internal const int MaxCalls = 4;

    private const int MaxNameLength = 64, MaxExamples = 16, MaxExampleBytes = 256, ShownExamples = 2, ShownBytes = 64;

    // Two timestamps show whether the refusals of a call recur.
    private const int KeptRefusals = 2;

    // Longer prefixes may miss the keys of a later call, so they must spare a shard at least this much, and most of the data.
    private const long LeastSavedBytes = 4 << 20;

    private readonly KeyGroups _asGroup;
    private string[] _calls = [];
    private (string Call, MonotonicMs At)[] _refusals = [];
    private Strain _strains;

    // The groups under which its examples are known to have several slots.
    private KeyGroups? _apartUnder;

    internal KeyRelation(KeyGroup? group) => (_asGroup, Prefixes) = (KeyGroups.Parse($"{group}"), group?.Prefixes ?? []);

    /// <summary>Empty if no key group would mend its calls.</summary>
    public IReadOnlyList<byte[]> Prefixes { get; }

    /// <summary>Keys of its first calls, among them one for each prefix. Long ones are cut.</summary>
    public IReadOnlyList<byte[]> Examples { get; private set; } = [];

    public IEnumerable<byte[]> PrefixesToMeasure => Prefixes.Concat(Used.All);

    internal UsedPrefixes Used => field ??= new UsedPrefixes(Prefixes);

    /// <summary>The first calls. If there are as many as it keeps, there may be more.</summary>
    internal IReadOnlyList<string> Calls => _calls;

    internal MonotonicMs SeenAt { get; private set; }

    /// <summary>Refused calls rank above those that may be refused, and these above slow ones.</summary>
    internal int Urgency => _refusals.Length > 0 ? 2 : (_strains & ~(Strain.Contention | Strain.Copying)) != 0 ? 1 : 0;

    public static bool ShareSlot(IReadOnlyList<byte[]> keys, KeyGroups groups) =>
        !keys.Select(key => groups.SlotOf(key).Value).Distinct().Skip(1).Any();

    internal bool Covers(IReadOnlyList<byte[]> keys) => keys.All(key => _asGroup.GroupOf(key) is not null);

    internal bool HasCall(string name) => _calls.Contains(Shortened(name));

    /// <summary>Whether a call would add nothing but examples. It does not allocate.</summary>
    internal bool Has(string name, KeyTrace keys, Strain strain)
    {
        if ((strain & ~_strains) != 0) return false;
        for (int i = 0; i < keys.Count; i++)
            if (_asGroup.GroupOf(keys[i]) is null || !Used.Has(keys[i])) return false;
        return _calls.Length == MaxCalls || HasCall(name);
    }

    /// <summary>Returns whether it has done so. It cannot if that would hide that there may be further calls.</summary>
    internal bool TryRemoveCall(string name)
    {
        if (_calls.Length == MaxCalls || !HasCall(name)) return false;
        _calls = [.. _calls.Except([Shortened(name)])];
        return true;
    }

    /// <summary>Five words, without its refusals.</summary>
    internal string Encode() => $"{Joined(Prefixes)} {Joined(Used.All)} {(int)_strains} {string.Join(',', _calls.Select(Escaped))} "
        + Joined(Examples);

    /// <summary>Null if the words are not those of <see cref="Encode"/>.</summary>
    internal static KeyRelation? Decode(string[] words)
    {
        if (words is not [var prefixes, var used, var strainText, var calls, var examples, ..] || !int.TryParse(strainText, out int strains)
            || !KeyGroups.TryParse(prefixes.Length == 0 ? "" : $"stored={prefixes}", out KeyGroups? groups, out _))
            return null;
        var entry = new KeyRelation(groups.Find("stored")) { Examples = [.. Split(examples).Take(MaxExamples)] };
        entry.Used.Cover(Split(used));
        entry.Add([.. calls.Split(',').Select(ObservedCalls.Unescaped)], (Strain)strains, []);
        return entry;
    }

    internal IReadOnlyList<byte[]> AdvisedPrefixes(IReadOnlyDictionary<string, long> bytesByPrefix) =>
        HasMuchOtherData(bytesByPrefix) ? Used.All : Prefixes;

    /// <summary>It goes by the examples, since an operator may choose longer prefixes. A call that these miss makes a new entry.</summary>
    internal bool IsMendedBy(KeyGroups present) => !present.Equals(_apartUnder) && ShareSlot(Examples, present);

    internal void Add(StrainedCall call, KeyGroups present, MonotonicMs now)
    {
        if (Examples.Count < MaxExamples) AddExamples(call.Keys, present);
        Add([Shortened(call.Name)], call.Strain, call.IsRefused ? [(Shortened(call.Name), now)] : []);
        (SeenAt, _apartUnder) = (now, present);
    }

    internal void Absorb(KeyRelation narrower)
    {
        Add(narrower._calls, narrower._strains, narrower._refusals);
        Used.Cover(narrower.Used.All);
        Examples = [.. Examples.Concat(narrower.Examples).Take(MaxExamples / 2)];
    }

    /// <summary>Whole keys are shown only to a user who may read them, and so not on the dashboard.</summary>
    internal string Describe(SessionUser? reader, IReadOnlyDictionary<string, long> bytesByPrefix, MonotonicMs now)
    {
        List<string> fields = [];
        IReadOnlyList<byte[]> advised = AdvisedPrefixes(bytesByPrefix);
        string[] prefixes = [.. advised.Select(static prefix => KeyGroup.Escape(prefix))];
        if (advised.Any(prefix => reader?.MayReadKey(prefix) == false))
        {
            fields.Add("hidden=1");
        }
        else
        {
            AddList("prefixes", prefixes);
            if (prefixes.All(bytesByPrefix.ContainsKey)) AddList("bytes", prefixes.Select(prefix => $"{bytesByPrefix[prefix]}"));
        }

        AddList("strains", _strains.ToString().ToLowerInvariant().Split(", "));
        AddList("calls", _calls.Select(Escaped));
        AddList("refused_ms_ago", _refusals.Select(refusal => $"{now - refusal.At}"));
        AddList("refused_calls", _refusals.Select(static refusal => Escaped(refusal.Call)));
        AddList("keys", Examples.Where(key => reader?.MayReadKey(key) == true).Take(ShownExamples).Select(Shown));
        return string.Join(',', fields);

        void AddList(string name, IEnumerable<string> items)
        {
            if (items.ToArray() is [_, ..] all) fields.Add($"{name}={string.Join('|', all)}");
        }
    }

    private static string Joined(IEnumerable<byte[]> names) => string.Join(',', names.Select(static name => KeyGroup.Escape(name)));

    private static IEnumerable<byte[]> Split(string text) => text.Split(',').Select(KeyGroup.Unescape).OfType<byte[]>();

    private static string Escaped(string name) => ObservedCalls.Escaped(name);

    internal static string Shortened(string name) => name[..Math.Min(name.Length, MaxNameLength)];

    private static string Shown(byte[] key) =>
        key.Length <= ShownBytes ? KeyGroup.Escape(key) : KeyGroup.Escape(key.AsSpan(0, ShownBytes)) + "...";

    private bool HasMuchOtherData(IReadOnlyDictionary<string, long> bytesByPrefix)
    {
        if (!PrefixesToMeasure.All(prefix => bytesByPrefix.ContainsKey(KeyGroup.Escape(prefix)))) return false;
        double BytesOf(IEnumerable<byte[]> prefixes) => prefixes.Sum(prefix => (double)bytesByPrefix[KeyGroup.Escape(prefix)]);
        return BytesOf(Prefixes) - BytesOf(Used.All) > Math.Max(LeastSavedBytes, BytesOf(Used.All));
    }

    private void Add(string[] calls, Strain strains, (string Call, MonotonicMs At)[] refusals)
    {
        _calls = [.. _calls.Union(calls).Take(MaxCalls)];
        _strains |= strains;
        _refusals = [.. _refusals.Concat(refusals).OrderByDescending(static refusal => refusal.At.Value)
            .GroupBy(static refusal => refusal.Call).Take(MaxCalls).SelectMany(static ofCall => ofCall.Take(KeptRefusals))];
    }

    private void AddExamples(IReadOnlyList<byte[]> keys, KeyGroups present)
    {
        IEnumerable<byte[]> ofPrefixes = Prefixes.SelectMany(prefix => keys.Where(key => key.AsSpan().StartsWith(prefix)).Take(1));
        IEnumerable<byte[]> ofSlots = keys.DistinctBy(key => present.SlotOf(key).Value);
        Examples = [.. Examples.Concat(ofPrefixes).Concat(ofSlots)
            .Select(static key => key.Length <= MaxExampleBytes ? key : key[..MaxExampleBytes])
            .DistinctBy(static key => Encoding.Latin1.GetString(key)).Take(MaxExamples)];
    }
}
