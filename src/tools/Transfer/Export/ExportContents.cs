using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Persistence.Rdb;

namespace Hexad.Transfer;

/// <summary>A number of keys, with the first of them as examples.</summary>
internal sealed class KeyTally
{
    private const int ExampleCount = 3;

    private readonly List<SourceKey> _examples = [];

    public long Count { get; private set; }

    public IReadOnlyList<SourceKey> Examples => _examples;

    public void Add(SourceKey key)
    {
        if (Count++ < ExampleCount) _examples.Add(key);
    }

    public override string ToString() =>
        $"{Count} {(Count == 1 ? "key" : "keys")} ({string.Join(", ", _examples)}{(Count > ExampleCount ? ", and others" : "")})";
}

/// <summary>
/// The target of the first pass over a snapshot. It writes nothing, and finds out what the real target can hold and what it has already.
/// </summary>
internal sealed class ExportContents(ExportTarget target) : ITransferTarget, IDisposable
{
    // What Redis needs for a key beside its name and its value.
    private const int KeyOverheadBytes = 50;
    private const int SampleCount = 100;

    private readonly ValueConverter _converter = new(target.Software.RdbVersion);
    private readonly KeyHashSet _names = new();
    private bool _isHeld;
    private long _valueBytes;

    public KeySelection Selection { get; } = new();

    /// <summary>The number of keys that the target can hold.</summary>
    public long KeyCount { get; private set; }

    public long LeftOutCount { get; private set; }

    public int LastDatabase { get; private set; }

    /// <summary>The size of all keys, as payloads and with their overhead.</summary>
    public long Bytes { get; private set; }

    /// <summary>The part of that which each primary of a server gets, without the keys that it has already.</summary>
    public Dictionary<TargetPrimary, long> NewBytes { get; } = [];

    /// <summary>The needs of the keys that the target can hold.</summary>
    public HashSet<ValueNeed> MetNeeds { get; } = [];

    public Dictionary<ValueNeed, KeyTally> UnmetNeeds { get; } = [];

    public KeyTally InMissingDatabases { get; } = new();

    public KeyTally WithLateFields { get; } = new();

    public KeyTally TooLarge { get; } = new();

    public long LargestValueBytes { get; private set; }

    public KeyTally Existing { get; } = new();

    /// <summary>The first keys that each primary of a server gets. A dump has its keys in no order.</summary>
    public Dictionary<TargetPrimary, List<SourceKey>> Samples { get; } = [];

    /// <summary>The code of each library by its name, as the first shard with it has it.</summary>
    public Dictionary<string, byte[]> Libraries { get; } = [];

    /// <summary>The names under which shards have different libraries.</summary>
    public HashSet<string> AmbiguousLibraries { get; } = [];

    public List<byte[][]> Definitions { get; } = [];

    public void Put(SplitKey key, PayloadPart part)
    {
        var name = new SourceKey(key.Database, key.Name);
        if (part.IsFirst) (_isHeld, _valueBytes) = (Classify(name, ValueNeed.Of(part.Bytes, part.RdbVersion)), ValueParts.FooterBytes);
        _valueBytes += _isHeld ? _converter.Convert(part.WithoutFooter, part.RdbVersion, part.IsFirst).Length : part.Bytes.Length;
        if (!part.IsLast) return;
        long bytes = KeyOverheadBytes + key.Name.Length + _valueBytes;
        Bytes += bytes;
        LastDatabase = Math.Max(LastDatabase, key.Database);
        bool isExported = _isHeld && HoldsFieldDeadlines(name) && FitsOneCommand(name);
        Selection.Add(isExported);
        if (target.Receiver is not null) _names.Add(name);
        if (isExported) Count(name, bytes);
        else LeftOutCount++;
    }

    // #!lua name=NAME
    public static string NameOfLibrary(byte[] code)
    {
        const string Label = "name=";
        string line = Encoding.Latin1.GetString(code).Split('\n')[0];
        return string.Concat(line[(line.IndexOf(Label, StringComparison.OrdinalIgnoreCase) + Label.Length)..]
            .Where(static letter => char.IsAsciiLetterOrDigit(letter) || letter == '_'));
    }

    public void AddLibrary(byte[] code)
    {
        string name = NameOfLibrary(code);
        if (!Libraries.TryAdd(name, code) && !Libraries[name].AsSpan().SequenceEqual(code)) AmbiguousLibraries.Add(name);
    }

    public void AddDefinition(byte[][] command) => Definitions.Add(command);

    public void Flush() => target.Server?.Flush();

    /// <summary>For a server: whether the cluster has this key, even if that is left out.</summary>
    public bool Has(SourceKey key) => _names.Has(key);

    public void Dispose()
    {
        _converter.Dispose();
        _names.Dispose();
    }

    // Returns whether the target has the key's database and type.
    private bool Classify(SourceKey key, ValueNeed? need)
    {
        if (target.Server?.HasDatabase(key.Database) == false)
        {
            InMissingDatabases.Add(key);
            return false;
        }

        if (need is null) return true;
        if (target.Software.Meets(need))
        {
            MetNeeds.Add(need);
            return true;
        }

        if (!UnmetNeeds.TryGetValue(need, out KeyTally? keys)) UnmetNeeds[need] = keys = new KeyTally();
        keys.Add(key);
        return false;
    }

    private bool HoldsFieldDeadlines(SourceKey key)
    {
        if (_converter.LatestFieldDeadlineMs <= target.Software.MaxFieldDeadlineMs) return true;
        WithLateFields.Add(key);
        return false;
    }

    private bool FitsOneCommand(SourceKey key)
    {
        if (target.Receiver is not { } server || _valueBytes <= server.MaxValueBytes) return true;
        LargestValueBytes = Math.Max(LargestValueBytes, _valueBytes);
        TooLarge.Add(key);
        return false;
    }

    private void Count(SourceKey key, long bytes)
    {
        KeyCount++;
        if (target.Server?.OwnerOf(key.Name) is not { } owner) return;
        NewBytes[owner] = NewBytes.GetValueOrDefault(owner) + bytes;
        if (!Samples.TryGetValue(owner, out List<SourceKey>? samples)) Samples[owner] = samples = [];
        if (samples.Count < SampleCount) samples.Add(key);
        if (target.Receiver?.KeyCount > 0) owner.Begin("EXISTS"u8, key, otherArguments: 0, TakeReply);

        void TakeReply(Reply count)
        {
            if (count.Integer == 0) return;
            Existing.Add(key);
            NewBytes[owner] -= bytes;
        }
    }
}
