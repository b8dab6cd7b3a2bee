using System;
using System.Collections.Generic;

using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Benchmark;

/// <summary>A connection of the load generator, with its batch of requests.</summary>
internal sealed class LoadClient
{
    private readonly byte[] _bytes;
    private readonly int _preambleLength;
    private readonly int _preambleReplies;
    private readonly int[] _randomPositions;
    private readonly int[] _tagPositions;
    private readonly int _pipeline;
    private int _sent;
    private bool _isNew;

    internal LoadClient(LoadTarget target, Workload workload, int pipeline, LoadPreamble preamble)
    {
        Target = target;
        _pipeline = pipeline;
        _preambleLength = preamble.Bytes.Length;
        _preambleReplies = preamble.Replies;
        int each = workload.Request.Length;
        _bytes = GC.AllocateUninitializedArray<byte>(_preambleLength + (each * pipeline), pinned: true);
        preamble.Bytes.CopyTo(_bytes, 0);
        var randoms = new List<int>();
        var tags = new List<int>();
        for (int i = 0; i < pipeline; i++)
        {
            int start = _preambleLength + (each * i);
            workload.Request.CopyTo(_bytes.AsSpan(start));
            foreach (int position in workload.RandomPositions) randoms.Add(start + position);
            foreach (int position in workload.TagPositions) tags.Add(start + position);
        }

        _randomPositions = [.. randoms];
        _tagPositions = [.. tags];
    }

    internal LoadTarget Target { get; }

    internal int Socket { get; set; } = -1;

    internal bool IsConnected { get; set; }

    internal bool WatchesOutput { get; set; }

    /// <summary>The encryption of the connection; null without TLS.</summary>
    internal LoadCipher? Cipher { get; set; }

    /// <summary>When the current batch was sent.</summary>
    internal long StartedAt { get; set; }

    /// <summary>The number of missing replies.</summary>
    internal int Waiting { get; set; }

    internal ReplyCounter Replies { get; } = new();

    internal long ErrorsSeen { get; set; }

    /// <summary>The part of the batch that has not been sent yet.</summary>
    internal ReadOnlySpan<byte> Unsent => _bytes.AsSpan(_sent);

    /// <summary>Starts a new connection: the preamble is sent before the next batch.</summary>
    internal void BeginConnection()
    {
        _isNew = true;
        WatchesOutput = false;
        Replies.Restart();
    }

    /// <summary>Prepares the next batch.</summary>
    internal void Prepare(long? randomRange, SeededRandom random, byte[][]? tags)
    {
        _sent = _isNew ? 0 : _preambleLength;
        Waiting = _pipeline + (_isNew ? _preambleReplies : 0);
        _isNew = false;
        if (randomRange is { } range)
            foreach (int position in _randomPositions) Workload.PutNumber(_bytes, position, range == 0 ? 0 : random.Below(range));
        // Another thread may replace the slots.
        ushort[] slots = Target.Slots;
        if (tags is null || slots.Length == 0) return;
        // The keys of one request have to be in one slot.
        for (int first = 0, count = _tagPositions.Length / _pipeline; first < _tagPositions.Length; first += count)
        {
            byte[] tag = tags[slots[random.Below(slots.Length)]];
            foreach (int position in _tagPositions.AsSpan(first, count)) tag.CopyTo(_bytes.AsSpan(position));
        }
    }

    internal void Consume(int bytes) => _sent += bytes;
}
