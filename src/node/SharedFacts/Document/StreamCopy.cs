// The document as a record in the stream of the shard with slot 0:
//
//   PING facts=SHARD.TAKEOVER:GENERATION:BASE64
//
// It counts only while that shard has the slot in that generation. So the copy in a dump that has founded another cluster means nothing,
// and neither does that of a move which was given up. It gets no mark, since it is no change of the data.
using System;
using System.Buffers.Text;
using System.Collections.Generic;
using System.Text;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Storage;
using Hexad.Wire.Bus;
using Hexad.Wire.Resp;

namespace Hexad.SharedFacts;

/// <summary>The last document in the data of this node's shard. It may not be committed yet.</summary>
internal sealed class StreamCopy(ServingModule serving, ClusterModule cluster)
{
    private Record? _last;

    public RecordKind Kind => new("hexad-facts", "the record of the cluster's facts", () => _last is null ? [] : [_last.Encode()], TryLoad)
    {
        Command = ["PING"],
        Clear = _ => _last = null,
        IsSecret = true,
        TryTakePing = TryTake,
        OfSlots = Give,
    };

    /// <summary>The generation in which this primary has slot 0; 0 if it lacks the slot.</summary>
    public long Generation => cluster.Shards?.Leading?.Slots.GenerationOf(0) ?? 0;

    /// <summary>The versions that this primary writes lie above it.</summary>
    public DocumentVersion Floor => new(Generation, cluster.Shards?.Leading?.Term.TakeoverTime ?? 0, 0);

    /// <summary>Null unless this primary has slot 0, and no version can have been lost since the record.</summary>
    public SharedDocument? Document => _last is { } last && last.Generation == Generation && last.Shard == Shard ? last.Document : null;

    private static ReadOnlySpan<byte> Prefix => "facts="u8;

    private string Shard => $"{cluster.Shards!.Shard}.{Floor.TakeoverTime}";

    public void Append(SharedDocument document) => Append(new Record(Shard, Generation, document));

    // A move raises the generation by one, and ADDSLOTS TAKEOVER by more.
    private List<byte[]> Give(SlotSet slots) =>
        slots.Has(0) && Document is { } document ? [new Record(Shard, Generation + 1, document).Encode()] : [];

    private bool TryLoad(IReadOnlyList<byte[]> records)
    {
        Record? loaded = records is [.., var last] ? Record.Decode(last) : null;
        if (loaded is null && records.Count > 0) return false;
        _last = loaded;
        return true;
    }

    private bool TryTake(ReadOnlySpan<byte> argument, RecordSource source)
    {
        if (!argument.StartsWith(Prefix)) return false;
        _last = Record.Decode(argument);
        if (_last is null) cluster.Warn("A record of the cluster's facts is damaged. The highest version that a node has stored counts.");
        else if (source != RecordSource.File) Append(source == RecordSource.SlotMove ? _last with { Shard = Shard } : _last);
        return true;
    }

    // On a replica, only the append-only file wants it.
    private void Append(Record record)
    {
        _last = record;
        var command = new CommandEncoder();
        command.Begin(2);
        command.Add("PING"u8);
        command.Add(record.Encode());
        foreach (IPropagationSink sink in serving.Sinks)
            if (sink.WantsOwn) sink.Append(0, command.Bytes, PropagationTarget.Both);
    }

    private sealed record Record(string Shard, long Generation, SharedDocument Document)
    {
        public static Record? Decode(ReadOnlySpan<byte> bytes) =>
            bytes.StartsWith(Prefix) && Encoding.Latin1.GetString(bytes[Prefix.Length..]).Split(':') is [var shard, var number, var text]
            && long.TryParse(number, out long generation) && Base64.IsValid(text)
            && SharedDocument.Decode(Convert.FromBase64String(text)) is { } document ? new Record(shard, generation, document) : null;

        public byte[] Encode() =>
            [.. Prefix, .. Encoding.ASCII.GetBytes($"{Shard}:{Generation}:{Convert.ToBase64String(Document.Encode())}")];
    }
}
