using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Memory;
using Xunit;

namespace Hexad.Structures.Tests;

/// <summary>What extended streams have, the idempotent IDs of producers and released entries, against lists.</summary>
public sealed class StreamProducerTests : IDisposable, INodeGuard
{
    private readonly SlabAllocator _slabs = new();
    private readonly CollectionMemory _memory;
    private readonly StreamTree _streams;
    private readonly Dictionary<string, List<(string Name, StreamId Entry)>> _producers = [];
    private readonly List<StreamId> _released = [];
    private ProducerLimits _limits = new(Seconds: 2, Ids: 5);
    private SeededRandom _random = new(1);
    private NodeCapture? _capture;
    private nint _root;
    private long _nowMs = 10_000;

    public StreamProducerTests()
    {
        _memory = new CollectionMemory(_slabs);
        _streams = new StreamTree(_memory, new KeyHasher(1, 2));
        _root = _streams.Create(_limits);
        _streams.Groups.TryAdd(_root, "g"u8, StreamId.Zero, 0, out StreamGroup group);
        _streams.Groups.TryAddConsumer(_root, group, "c"u8, 0, 0, out _);
        _streams.Producers.CountDuplicate(_root);
    }

    public static TheoryData<ulong> Seeds => [1, 2, 3];

    public void Dispose() => _slabs.Dispose();

    void INodeGuard.BeforeChange(nint node) => _capture!.Take(node);

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Random_changes_keep_a_stream_and_its_copy_equal_to_the_model_and_freeing_returns_all_memory(ulong seed)
    {
        _random = new SeededRandom(seed);
        for (int round = 0; round < 20; round++)
        {
            for (int i = 0; i < 400; i++) Change();
            SliceBudget all = SliceBudget.Unlimited;
            Assert.Equal(0UL, _streams.Relocate(ref _root, 0, ref all));
            nint copy = _streams.Duplicate(_root);
            _streams.Validate(_root);
            _streams.Validate(copy);
            Assert.Equal(Expected(), Extension(Pages(copy)));
            Free(copy);
        }

        Free(_root);
        Assert.Equal(0, _slabs.UsedBytes);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public unsafe void A_capture_has_the_producers_and_releases_of_its_start_whatever_changes_meanwhile(ulong seed)
    {
        _random = new SeededRandom(seed);
        for (int round = 0; round < 20; round++)
        {
            for (int i = 0; i < 300; i++) Change();
            string[] before = Expected();
            using var pieces = new ElementBuffer();
            _memory.Mark = ++((CollectionHeader*)_root)->Mark;
            (_capture, _memory.Guard) = (_streams.BeginCapture(_root), this);
            do for (int i = 0; i < 5; i++) Change();
            while (!_capture.Copy(pieces, 1 + _random.Below(200)));
            Assert.Equal(0, _capture.HeldBytes);
            _capture.Dispose();
            _memory.Guard = null;
            Assert.Equal(before, Extension(pieces));
        }
    }

    /// <summary>A line for the released entries and one for each producer, from the pieces of a stream without entries.</summary>
    private static string[] Extension(ElementBuffer pieces)
    {
        List<string> lines = [];
        StreamPiece previous = default;
        for (var reader = new ElementReader(pieces.Bytes); !reader.IsAtEnd;)
        {
            var piece = (StreamPiece)reader.Byte();
            if (piece is StreamPiece.Group or StreamPiece.Consumer or StreamPiece.Pending) reader.Int64();
            bool isNamed = piece is StreamPiece.Group or StreamPiece.Consumer or StreamPiece.Producer or StreamPiece.Produced;
            string name = isNamed ? Encoding.ASCII.GetString(reader.Bytes()) : "";
            long[] numbers = new long[piece switch
            {
                StreamPiece.Facts => 9,
                StreamPiece.Group => 4,
                StreamPiece.Consumer or StreamPiece.Limits => 3,
                StreamPiece.Produced or StreamPiece.Totals => 2,
                StreamPiece.Pending => 5 * reader.Int64(),
                StreamPiece.Ids => 2 * reader.Int64(),
                _ => 1,
            }];
            for (int i = 0; i < numbers.Length; i++) numbers[i] = reader.Int64();
            if (piece == StreamPiece.Producer) lines.Add(name);
            if (piece == StreamPiece.Produced) lines[^1] += $" {name}={numbers[0]}-{numbers[1]}";
            if (piece == StreamPiece.Limits) lines.Add($"limits {string.Join(' ', numbers)}");
            if (previous == StreamPiece.ReleasedCount) lines.Add($"released {string.Join(' ', numbers.Where((_, i) => i % 2 == 0))}");
            previous = piece;
        }

        Assert.Equal(StreamPiece.Totals, previous);
        return [.. lines.Order(StringComparer.Ordinal)];
    }

    private string[] Expected() =>
    [
        .. _producers.Select(producer => producer.Key + string.Concat(producer.Value.Select(id => $" {id.Name}={id.Entry}")))
            .Append($"limits {_limits.Seconds} {_limits.Ids} {_producers.Count}")
            .Append($"released {string.Join(' ', _released.Select(id => id.Ms))}").Order(StringComparer.Ordinal),
    ];

    private ElementBuffer Pages(nint root)
    {
        var pieces = new ElementBuffer();
        UInt128 cursor = 0;
        do cursor = _streams.CopyPage(root, cursor, pieces, 1 + _random.Below(300));
        while (cursor != 0);
        return pieces;
    }

    private void Change()
    {
        int kind = _random.Below(1000);
        if (kind < 600) Remember($"p{_random.Below(_random.Below(2) == 0 ? 3 : 150)}", $"i{_random.Below(12)}");
        else if (kind < 900) ChangePending(new StreamId((ulong)_random.Below(200) + 1, 0));
        else if (kind < 998) Expire();
        else
        {
            _streams.Producers.SetLimits(_root, _limits = new ProducerLimits(1 + _random.Below(3), 1 + _random.Below(8)));
            _producers.Clear();
        }
    }

    private void Remember(string producer, string name)
    {
        if (!_producers.TryGetValue(producer, out List<(string Name, StreamId Entry)>? ids)) _producers.Add(producer, ids = []);
        bool isKnown = _streams.Producers.TryFind(_root, Encoding.ASCII.GetBytes(producer), Encoding.ASCII.GetBytes(name), out StreamId id);
        Assert.Equal(ids.Find(known => known.Name == name), isKnown ? (name, id) : default);
        var entry = new StreamId((ulong)(_nowMs - _random.Below(500)), (ulong)_random.Below(3));
        _streams.Producers.Remember(_root, Encoding.ASCII.GetBytes(producer), Encoding.ASCII.GetBytes(name), entry);
        ids.RemoveAll(known => known.Name == name);
        ids.Add((name, entry));
        if (ids.Count > _limits.Ids) ids.RemoveAt(0);
    }

    private void Expire()
    {
        _nowMs += _random.Below(60);
        SliceBudget all = SliceBudget.Unlimited;
        _streams.Producers.Expire(_root, _nowMs, ref all);
        foreach ((string producer, List<(string Name, StreamId Entry)> ids) in _producers)
        {
            while (ids.Count > 0 && (long)ids[0].Entry.Ms + _limits.Seconds * 1000 <= _nowMs) ids.RemoveAt(0);
            if (ids.Count == 0) _producers.Remove(producer);
        }
    }

    private void ChangePending(StreamId id)
    {
        StreamGroup group = StreamGroups.At(_root, 0);
        _released.Remove(id);
        int kind = _random.Below(4);
        if (kind == 0) _streams.Groups.Acknowledge(_root, group, id);
        else if (kind == 1) _streams.Groups.Deliver(_root, group, group.ConsumerAt(0), id, _nowMs, 1);
        else
        {
            _streams.Groups.Release(_root, group, id, 1);
            _released.Add(id);
        }
    }

    private void Free(nint root)
    {
        for (var budget = new SliceBudget(2); !_streams.FreeSlice(root, ref budget);) budget = new SliceBudget(2);
    }
}
