using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>The logs of all nodes as one, by the clocks of the nodes. Each node numbers its entries from another start.</summary>
internal sealed class AllLogs(NodeSurvey survey)
{
    private const int DefaultCount = 10;
    private const long MaxBytes = 1L << 30;

    // Positions in an entry of SLOWLOG, of ACL LOG, of LATENCY LATEST and of LATENCY HISTORY.
    private const int CallId = 0, CallTime = 1;
    private const int DenialId = 15, DenialTime = 19;
    private const int EventName = 0, EventTime = 1, EventMax = 3;
    private const int SampleTime = 0, SampleMs = 1;

    public void ListCalls(BroadcastCommand command) => Merge(command, entries => Latest(command, entries, CallId, CallTime));

    public void ListDenials(BroadcastCommand command)
    {
        if (command.Word(2) == "reset") survey.Change(command);
        else Merge(command, entries => Latest(command, entries, DenialId, DenialTime));
    }

    public void ListLatestSpikes(BroadcastCommand command) => Merge(command, static entries => entries
        .GroupBy(static entry => Encoding.Latin1.GetString(entry.Fields[EventName]), StringComparer.Ordinal)
        .Select(static same => same.MaxBy(static one => one[EventTime])!.With(EventMax, same.Max(static one => one[EventMax]))));

    /// <summary>As on one server, a second has one sample: its longest.</summary>
    public void ListSpikes(BroadcastCommand command) => Merge(command, static entries => entries
        .GroupBy(static entry => entry[SampleTime]).OrderBy(static second => second.Key)
        .Select(static second => second.MaxBy(static one => one[SampleMs])!));

    public void ResetSpikes(BroadcastCommand command) =>
        survey.AskAll(command, responses => command.Done(NodeSurvey.Integer(responses.Max(NodeSurvey.NumberOf))));

    // With a negative count, each node has returned all its entries, or none.
    private static IEnumerable<Entry> Latest(BroadcastCommand command, IEnumerable<Entry> entries, int id, int time)
    {
        long count = command.Words.Length > 2 && NumberText.TryInt64(command.Words[2], out long given) ? given : DefaultCount;
        return entries.OrderByDescending(entry => entry[time]).ThenBy(static entry => entry.Rank)
            .Take(count is < 0 or > int.MaxValue ? int.MaxValue : (int)count).Select(entry => entry.With(id, entry.FirstId + entry[id]));
    }

    private static List<Entry> EntriesOf(RpcResponse response)
    {
        List<Entry> entries = [];
        long firstId = AllClients.IdBaseOf(response.Node!.Id.ToString());
        var reader = new RespReader(response.Body);
        for (reader.Number(); !reader.IsAtEnd;)
        {
            ReadOnlySpan<byte> whole = reader.Skip();
            var inner = new RespReader(whole);
            inner.Number();
            var entry = new Entry(firstId, entries.Count, whole[..^inner.Rest.Length].ToArray(), []);
            while (!inner.IsAtEnd) entry.Fields.Add(inner.Skip().ToArray());
            entries.Add(entry);
        }

        return entries;
    }

    private void Merge(BroadcastCommand command, Func<IEnumerable<Entry>, IEnumerable<Entry>> choose) => survey.AskAll(command, responses =>
    {
        if (responses.Sum(static response => (long)response.Body.Length) > MaxBytes)
        {
            command.Fail("ERR These entries take more than 1 GB: ask for fewer");
            return;
        }

        Entry[] chosen = [.. choose(responses.SelectMany(EntriesOf))];
        var reply = new CommandEncoder();
        reply.Begin(chosen.Length);
        foreach (byte[] piece in chosen.SelectMany(static entry => entry.Fields.Prepend(entry.Header))) reply.AddEncoded(piece);
        command.Done(reply.Bytes.ToArray());
    });

    /// <summary>An array or a map, with its elements as they were sent. <paramref name="Rank"/> is its position in its reply.</summary>
    private sealed record Entry(long FirstId, int Rank, byte[] Header, List<byte[]> Fields)
    {
        public long this[int index] => new RespReader(Fields[index]).Number();

        public Entry With(int index, long number) =>
            this with { Fields = [.. Fields[..index], NodeSurvey.Integer(number), .. Fields[(index + 1)..]] };
    }
}
