using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Reconciling;

namespace Hexad.Tools.Tests;

/// <summary>A set of letters. Its payload has them in any order. One that begins with L is not in a page, and H has no payload.</summary>
internal readonly record struct ModelValue(string Letters, long DeadlineMs = -1)
{
    public string Meaning => string.Concat(Letters.Order());

    public byte[] Payload => Letters.StartsWith('H') ? [] : [2, .. Encoding.ASCII.GetBytes(Letters), .. new byte[ValueParts.FooterBytes]];

    public static ModelValue Of(Entry key) => new(Encoding.ASCII.GetString(key.Payload.Span[1..^ValueParts.FooterBytes]), key.DeadlineMs);
}

/// <summary>Two dumps of three parts each.</summary>
internal sealed class ModelSource(Dictionary<SourceKey, ModelValue> keys, ModelTarget target) : ISourceKeys
{
    public const int PartCount = 3;

    public string Identity { get; set; } = "model";

    public int DumpCount => 2;

    /// <summary>The parts that have been opened for writing.</summary>
    public List<(int Dump, int Part)> Written { get; } = [];

    /// <summary>A part that cannot be read.</summary>
    public (int Dump, int Part)? Damaged { get; set; }

    public static SourceKey CopyOf(SourceKey key) => key with { Name = [.. "copy:"u8, .. key.Name] };

    public void Read(int dump, int firstPart, Pass pass, Action<int, IEnumerable<ISourceDatabase>> take)
    {
        for (int part = firstPart; part < PartCount; part++)
        {
            if (Damaged == (dump, part)) throw new FailureException(new(FailureKind.Unreadable, "damaged"));
            if (pass == Pass.Write) Written.Add((dump, part));
            int number = (dump * PartCount) + part;
            take(part, keys.Keys.Where(key => key.Name[^1] % (DumpCount * PartCount) == number).GroupBy(static key => key.Database)
                .Select(same => new Database(same.Key, same.ToDictionary(static key => key, key => keys[key]), target)));
        }
    }

    private sealed class Database(int number, Dictionary<SourceKey, ModelValue> keys, ModelTarget target) : ISourceDatabase
    {
        public int Number => number;

        public IReadOnlySet<SourceKey> Withheld { get; } = new HashSet<SourceKey>();

        public IEnumerable<List<Entry>> Pages(long pageBytes) => keys.Chunk(4).Select(static page => page
            .Select(static it => new Entry(it.Key.Name, it.Value.DeadlineMs, it.Value.Letters[0] == 'L' ? [] : it.Value.Payload)
            {
                MemoryBytes = ModelTarget.BytesOf(it.Value),
            }).ToList());

        public List<Entry> Load(List<Entry> some) => some.ConvertAll(key => key with { Payload = keys[key.In(number)].Payload });

        public bool Migrate(Entry key, ReadOnlyMemory<byte> name, bool replaces) =>
            target.Write(new SourceKey(number, name.ToArray()), keys[key.In(number)], replaces) == WriteOutcome.Written;

        public bool[] AreEqual(List<Entry> own, List<Entry> others) =>
            [.. own.Zip(others, (key, other) => ModelValue.Of(key).Meaning == ModelValue.Of(other).Meaning)];

        public byte[]?[] NameCopies(List<Entry> some) => [.. some.Select(key => CopyOf(key.In(number)).Name)];
    }
}

/// <summary>Three shards in one dictionary. It checks that nothing is asked while a batch awaits its replies.</summary>
internal sealed class ModelTarget(Dictionary<SourceKey, ModelValue> keys) : ITargetKeys
{
    public const long NowMs = 1000;

    private bool _isAwaited;

    public Dictionary<SourceKey, ModelValue> Keys => _isAwaited ? throw new InvalidOperationException("A batch is awaited") : keys;

    public List<SourceKey> Writes { get; } = [];

    /// <summary>For each shard; null if none evicts.</summary>
    public long? LimitBytes { get; set; }

    public string History { get; set; } = "first";

    /// <summary>Is called before a batch arrives.</summary>
    public Action? BeforeBatch { get; set; }

    public int ShardCount => 3;

    public long UnixMs => NowMs;

    public static long BytesOf(ModelValue value) => value.Letters[0] == 'H' ? 1 << 20 : 100;

    public int ShardOf(ReadOnlySpan<byte> name) => name[^1] % ShardCount;

    public long? RoomOf(int shard) => LimitBytes - Keys.Where(it => ShardOf(it.Key.Name) == shard).Sum(static it => BytesOf(it.Value));

    public string Mark() => History;

    public bool HasWritesUntil(string mark) => mark == History;

    public long CountKeys() => Keys.Count;

    public IEnumerable<SourceKey> Scan(KeyScope scope) =>
        [.. Keys.Keys.Where(key => scope.HasDatabase(key.Database) && scope.HasKey(key.Name))];

    public Presence?[] Find(int database, List<Entry> some) =>
        [.. some.Select(key => Keys.TryGetValue(key.In(database), out ModelValue it) ? new Presence(it.DeadlineMs, 100) : (Presence?)null)];

    public byte[][] Dump(int database, List<Entry> some) => [.. some.Select(key => Keys[key.In(database)].Payload)];

    public IWriteBatch Encode(int database, List<Entry> some, bool replaces) => new Batch(this, database, [.. some], replaces);

    public void Delete(IReadOnlyList<SourceKey> some)
    {
        foreach (SourceKey key in some) Keys.Remove(key);
    }

    public WriteOutcome Write(SourceKey key, ModelValue value, bool replaces)
    {
        if (!replaces && Keys.ContainsKey(key)) return WriteOutcome.Exists;
        Keys[key] = value;
        Writes.Add(key);
        return RoomOf(ShardOf(key.Name)) < 0 ? throw new InvalidOperationException("The shard evicts") : WriteOutcome.Written;
    }

    private sealed class Batch(ModelTarget target, int database, Entry[] keys, bool replaces) : IWriteBatch
    {
        private WriteOutcome[] _outcomes = [];

        public void Send()
        {
            target.BeforeBatch?.Invoke();
            _outcomes = Array.ConvertAll(keys, key => target.Write(key.In(database), ModelValue.Of(key), replaces));
            target._isAwaited = true;
        }

        public (WriteOutcome[] Outcomes, Failure? Failure) Receive()
        {
            target._isAwaited = false;
            return (_outcomes, null);
        }
    }
}
