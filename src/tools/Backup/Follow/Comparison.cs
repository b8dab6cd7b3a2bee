using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>
/// Compares all values, expirations and functions of a source that refuses writes with those of the cluster. Keys and fields still expire
/// there, so a difference counts only if it is still found after <paramref name="catchUp"/>.
/// </summary>
internal sealed class Comparison(Connection source, ImportTarget target, ScratchServer scratch, Func<SourceInfo> catchUp, ClusterLog log)
{
    private const int Attempts = 3, MaxPageKeys = 1000, PageBytes = 4 << 20;

    // Redis 6.2 has no PEXPIRETIME, and propagates relative times. Only whether a key expires can be compared there.
    private readonly bool _hasDeadlines = source.Call("COMMAND", "INFO", "PEXPIRETIME").Elements is not [{ IsNull: true }];
    private int _pageKeys = 10;

    /// <exception cref="ImportException">The data differs.</exception>
    public void Run()
    {
        SourceInfo info = catchUp();
        var progress = new Progress(log, "keys", info.KeyCount);
        foreach (int database in InfoText.Databases(info.Text))
        {
            Checked(source.Call("SELECT", $"{database}"));
            for (string? cursor = null; cursor != "0";)
            {
                IReadOnlyList<Reply> page = Checked(source.Call("SCAN", cursor ?? "0", "COUNT", $"{_pageKeys}")).Elements;
                cursor = page[0].Text;
                Compare([.. page[1].Elements.Select(key => new SourceKey(database, key.Bytes))]);
                progress.Advance(page[1].Elements.Count);
            }
        }

        (long most, long found, long least) = (catchUp().KeyCount, target.Shards.Sum(static shard => shard.KeyCount), catchUp().KeyCount);
        if (found > most || found < least) throw new ImportException($"The source has {least} keys, and the cluster {found}.");
        var list = new SourceCommand(0, SourceCommand.Words("FUNCTION LIST WITHCODE"));
        string[] libraries = InfoText.Number(info.Text, "number_of_libraries") > 0 ? CodeIn(Checked(source.Call(list.Arguments))) : [];
        if (target.AskAll(list).Any(reply => !CodeIn(reply).SequenceEqual(libraries))) throw new ImportException("The functions differ.");
        log.Good($"[OK] All {found} keys and {libraries.Length} function libraries are equal.");
    }

    private static Reply Checked(Reply reply) => reply.IsError ? throw new ImportException($"The source replies: {reply.Text}") : reply;

    private static string[] CodeIn(Reply libraries) =>
        [.. libraries.Elements.Select(static library => library.Find("library_code")!.Text).Order(StringComparer.Ordinal)];

    private static ReadOnlySpan<byte> BytesOf(DumpedValue value) =>
        value.Payload.Bytes.AsSpan(0, Math.Max(0, value.Payload.Bytes.Length - ValueParts.FooterBytes));

    private void Compare(SourceKey[] keys)
    {
        for (int attempt = 1; (keys = Differing(keys)).Length > 0; attempt++)
        {
            if (attempt == Attempts) throw new ImportException($"The cluster has another value or expiration for {keys[0]}.");
            catchUp();
        }
    }

    private SourceKey[] Differing(SourceKey[] keys)
    {
        foreach (SourceKey key in keys)
        {
            source.Write(key.Command("DUMP").Arguments);
            source.Write(key.Command(_hasDeadlines ? "PEXPIRETIME" : "PTTL").Arguments);
        }

        source.Flush();
        DumpedValue[] ours = Array.ConvertAll(target.Read(keys), Comparable);
        DumpedValue[] theirs = Array.ConvertAll(keys, _ => Comparable(new DumpedValue(Checked(source.Read()), Checked(source.Read()))));
        bool isLong = theirs.Sum(static value => (long)value.Payload.Bytes.Length) > PageBytes;
        _pageKeys = Math.Clamp(isLong ? _pageKeys / 2 : _pageKeys * 2, 1, MaxPageKeys);
        int[] unclear = [.. Enumerable.Range(0, keys.Length)
            .Where(i => ours[i].Deadline.Integer != theirs[i].Deadline.Integer || !BytesOf(ours[i]).SequenceEqual(BytesOf(theirs[i])))];
        if (unclear.Length == 0) return [];
        return [.. unclear.Zip(Digests(ours, unclear), Digests(theirs, unclear)).Where(static it => it.Second != it.Third)
            .Select(it => keys[it.First])];
    }

    private DumpedValue Comparable(DumpedValue value) =>
        _hasDeadlines || value.Deadline.Integer < 0 ? value : value with { Deadline = Reply.Number(1) };

    // Equal values can have different encodings.
    private (string Type, string Text)[] Digests(DumpedValue[] values, int[] chosen)
    {
        byte[][] names = Array.ConvertAll(chosen, static i => SourceCommand.Word($"{i}"));
        scratch.Call("FLUSHALL");
        scratch.Run(chosen.Zip(names, (i, name) => values[i].WriteTo(new SourceKey(0, name))));
        return ValueDigests.Of(scratch.Node, names) ?? throw new ImportException("The values cannot be compared.");
    }
}
