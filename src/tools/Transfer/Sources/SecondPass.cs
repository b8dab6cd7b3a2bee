// Notices writes where the counters of a source cannot: it reads the source again, and compares it with the copy in both directions.
//
// The source expires keys and hash fields, and an importing cluster does not. So what has expired counts as absent on both sides.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

internal sealed class SecondPass(ScanSource source, ImportTarget copy, ScratchServer scratch)
{
    private const int PageKeys = 2000, MissingKeys = 50, ClockToleranceMs = 5_000;

    private static readonly DumpedValue Absent = new(Reply.Null(), Reply.Number(-2));

    /// <summary>Passes on the keys that differ, for each batch.</summary>
    public void Run(Action<IEnumerable<SourceKey>> take)
    {
        source.Read((keys, values) => take(Differing(keys, values)));
        foreach (SourceKey[] page in copy.Scan().Chunk(PageKeys))
        {
            take(page.GroupBy(static key => key.Database).SelectMany(Missing).Chunk(MissingKeys)
                .SelectMany(keys => Differing(keys, Array.ConvertAll(keys, static _ => Absent))));
        }
    }

    private static ReadOnlySpan<byte> BytesOf(DumpedValue value) => value.Payload.IsNull ? []
        : PayloadPart.Whole(value.Payload.Bytes).WithoutFooter;

    // A primary without the slot of a key replies with a redirection. EXISTS would need a right that the copy does not.
    private SourceKey[] Missing(IGrouping<int, SourceKey> database)
    {
        SourceKey[] rest = [.. database];
        foreach (ScannedServer server in source.Primaries)
        {
            server.InDatabase(database.Key, () =>
            {
                List<Reply> times = server.CallForEach(server.ExpirationCommand, rest.Select(static key => key.Name));
                rest = [.. rest.Where((_, i) => times[i].IsError || times[i].Integer == -2)];
            });
        }

        return rest;
    }

    private SourceKey[] Differing(SourceKey[] keys, DumpedValue[] values)
    {
        long expiredMs = source.Primaries.Max(static server => server.LatestUnixMs) + ClockToleranceMs;
        DumpedValue[] theirs = Array.ConvertAll(values, Living), ours = Array.ConvertAll(copy.Read(keys), Living);
        // A time to live gives a slightly different deadline each time.
        int toleranceMs = source.Primaries.All(static server => server.HasDeadlines) ? 0 : ClockToleranceMs;
        List<SourceKey> differing = [];
        List<int> unclear = [];
        for (int i = 0; i < keys.Length; i++)
        {
            if (ours[i].Payload.IsNull != theirs[i].Payload.IsNull)
            {
                long deadlineMs = Math.Max(ours[i].Deadline.Integer, theirs[i].Deadline.Integer);
                if (deadlineMs < 0 || deadlineMs > expiredMs + toleranceMs) unclear.Add(i);
            }
            else if (Math.Abs(ours[i].Deadline.Integer - theirs[i].Deadline.Integer) > toleranceMs)
            {
                differing.Add(keys[i]);
            }
            else if (!BytesOf(ours[i]).SequenceEqual(BytesOf(theirs[i])))
            {
                unclear.Add(i);
            }
        }

        if (unclear.Count == 0) return [.. differing];
        return [.. differing, .. unclear.Zip(Digests(ours, unclear, expiredMs), Digests(theirs, unclear, expiredMs))
            .Where(static it => it.Second != it.Third).Select(it => keys[it.First])];

        DumpedValue Living(DumpedValue value) =>
            value.Payload.IsNull || (value.Deadline.Integer != -1 && value.Deadline.Integer <= expiredMs) ? Absent : value;
    }

    // Equal values can have different payloads, even on one server.
    private (string Type, string Text)[] Digests(DumpedValue[] values, List<int> chosen, long expiredMs)
    {
        SourceKey[] keys = [.. chosen.Select(static i => new SourceKey(0, SourceCommand.Word($"{i}")))];
        scratch.Call("FLUSHALL");
        scratch.Run(chosen.Zip(keys, (i, key) => (values[i] with { Deadline = Reply.Number(-1) }).WriteTo(key)));
        List<Reply> types = scratch.Run(keys.Select(static key => key.Command("TYPE")));
        RemoveExpiredFields([.. keys.Where((_, i) => types[i].Text == "hash")], expiredMs);
        return ValueDigests.Of(scratch.Node, Array.ConvertAll(keys, static key => key.Name), countsIdleConsumers: false)
            ?? throw new ImportException("The values cannot be compared.");
    }

    private void RemoveExpiredFields(SourceKey[] hashes, long expiredMs)
    {
        List<byte[][]> names = scratch.Run(hashes.Select(static key => key.Command("HKEYS")))
            .ConvertAll(static reply => reply.Elements.Select(static name => name.Bytes).ToArray());
        List<Reply> deadlines = scratch.Run(hashes.Zip(names,
            static (key, fields) => key.Command("HPEXPIRETIME", [.. SourceCommand.Words($"FIELDS {fields.Length}"), .. fields])));
        foreach ((SourceKey key, byte[][] fields, Reply times) in hashes.Zip(names, deadlines))
        {
            byte[][] expired = [.. fields.Where((_, i) => times.Elements[i].Integer is >= 0 and long timeMs && timeMs <= expiredMs)];
            if (expired.Length > 0) scratch.Run([key.Command("HDEL", expired)]);
        }
    }
}
