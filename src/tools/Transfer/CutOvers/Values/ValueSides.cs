using System;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>The two sides of a comparison, and the pace at which it reads large values.</summary>
internal sealed class ValueSides(PrimaryReader source, ImportTarget target, ScratchServer scratch)
{
    // While the source serves, it gets at most a hundred pieces a second, with a rest after each.
    private const int MinPieceMs = 10;

    private long _restedMs, _pieceBeganMs;

    public PrimaryReader Source => source;

    public ImportTarget Target => target;

    /// <summary>The time by which the comparison in the pause must end; null while the source serves.</summary>
    public long? PauseEndMs { get; set; }

    /// <summary>Is called after each piece.</summary>
    public Action? Working { get; set; }

    /// <summary>A clock that stands still during rests.</summary>
    public long WorkedMs => Ambient.NowMs - _restedMs;

    public void BeginValue() => _pieceBeganMs = Ambient.NowMs;

    /// <exception cref="ImportException">The pause is over.</exception>
    public void EndPiece(LargeValue value)
    {
        Working?.Invoke();
        long nowMs = Ambient.NowMs, tookMs = nowMs - _pieceBeganMs;
        if (nowMs >= PauseEndMs) throw Comparison.PauseTooShort([value.Key], ImportFault.Stale);
        if (PauseEndMs is null) Ambient.Sleep((int)Math.Clamp(MinPieceMs - tookMs, Math.Min(tookMs, MinPieceMs), MinPieceMs));
        _pieceBeganMs = Ambient.NowMs;
        _restedMs += _pieceBeganMs - nowMs;
    }

    /// <summary>A deadline as far as the source can report it.</summary>
    public Reply Comparable(Reply deadline) => source.HasDeadlines || deadline.Integer < 0 ? deadline : Reply.Number(1);

    /// <summary>Compares whole values and their expirations.</summary>
    public SourceKey[] DifferingDumps(SourceKey[] keys)
    {
        DumpedValue[] theirs = Array.ConvertAll(source.Read(keys), Comparable), ours = Array.ConvertAll(target.Read(keys), Comparable);
        int[] unclear = [.. Enumerable.Range(0, keys.Length)
            .Where(i => ours[i].Deadline.Integer != theirs[i].Deadline.Integer || !BytesOf(ours[i]).SequenceEqual(BytesOf(theirs[i])))];
        if (unclear.Length == 0) return [];
        return [.. unclear.Zip(Digests(ours, unclear), Digests(theirs, unclear)).Where(static it => it.Second != it.Third)
            .Select(it => keys[it.First])];
    }

    private static ReadOnlySpan<byte> BytesOf(DumpedValue value) =>
        value.Payload.Bytes.AsSpan(0, Math.Max(0, value.Payload.Bytes.Length - ValueParts.FooterBytes));

    private DumpedValue Comparable(DumpedValue value) => value with { Deadline = Comparable(value.Deadline) };

    // Equal values can have different encodings. Redis notifies no replica of a consumer that has found nothing to read or claim.
    private (string Type, string Text)[] Digests(DumpedValue[] values, int[] chosen)
    {
        byte[][] names = Array.ConvertAll(chosen, static i => SourceCommand.Word($"{i}"));
        scratch.Call("FLUSHALL");
        scratch.Run(chosen.Zip(names, (i, name) => values[i].WriteTo(new SourceKey(0, name))));
        return ValueDigests.Of(scratch.Node, names, countsIdleConsumers: false)
            ?? throw new ImportException("The values cannot be compared.");
    }
}
