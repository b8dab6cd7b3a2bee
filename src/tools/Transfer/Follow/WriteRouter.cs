// Turns the writes of one server into writes of single slots.
//
//   keys in one slot     the write itself
//   DEL, MSET, SMOVE     one write for each key
//   other keys           the write runs on copies in a temporary server, and the cluster gets its result
//   no keys              all shards, or slot 0 for the definitions of search
//
// A copy stays and gets the later writes to its key, so a queue that moves jobs between two lists is copied only once. When the
// copies have grown by a limit, only those stay that the last batch has needed.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;

namespace Hexad.Transfer;

internal sealed class WriteRouter(ImportTarget target, ScratchServer scratch)
{
    private const int MaxCopies = 100_000, MaxCopiedBytes = 256 << 20, KeysPerRead = 256;

    private readonly HashSet<SourceKey> _copies = [], _neededByBatch = [];
    private readonly List<SourceCommand> _forCopies = [];

    // What the last eviction has left. It does not count, or one batch without a large queue would evict that.
    private long _keptBytes;

    private long UsedBytes => InfoText.Number(scratch.Call("INFO memory").Text, "used_memory");

    public void Route(List<SourceCommand> writes)
    {
        if (target.IsSingleShard)
        {
            writes.ForEach(write => target.Add(0, write));
            return;
        }

        (SourceCommand Write, SourceKey[] Keys)[] parts = [.. writes.SelectMany(Split).Select(write => (write, scratch.KeysOf(write)))];
        Copy(parts.Where(part => SpansSlots(part.Keys)).SelectMany(static part => part.Keys));
        foreach ((SourceCommand write, SourceKey[] keys) in parts)
        {
            if (keys.Length == 0) RouteWithoutKeys(write);
            else if (SpansSlots(keys) || write.Name == "SORT") RouteResult(write, keys);
            else RouteWhole(write, keys);
        }

        RunOnCopies();
        if (_copies.Count > MaxCopies || (_copies.Count > 0 && UsedBytes - _keptBytes > MaxCopiedBytes)) EvictIdleCopies();
        _neededByBatch.Clear();
    }

    public void DropCopies()
    {
        _keptBytes = 0;
        _copies.Clear();
        _forCopies.Clear();
        scratch.Call("FLUSHALL");
    }

    /// <summary>A server propagates MSETNX and SMOVE only if they have succeeded.</summary>
    public static IEnumerable<SourceCommand> Split(SourceCommand write) => write.Name switch
    {
        "DEL" or "UNLINK" or "PFCOUNT" => Each(write, write.Name, 1),
        "MSET" or "MSETNX" => Each(write, "SET", 2),
        "JSON.MSET" or "TS.MADD" => Each(write, write.Name, 3),
        "SMOVE" when write.Arguments is [_, _, _, var member] =>
            [write.KeyAt(1).Command("SREM", member), write.KeyAt(2).Command("SADD", member)],
        "RPOPLPUSH" when write.Arguments is [_, _, var to] => [write.KeyAt(1).Command("LMOVE", [to, .. SourceCommand.Words("RIGHT LEFT")])],
        _ => [write],
    };

    private static IEnumerable<SourceCommand> Each(SourceCommand write, string name, int step) =>
        write.Arguments[1..].Chunk(step).Select(part => write with { Arguments = [SourceCommand.Word(name), .. part] });

    private bool SpansSlots(SourceKey[] keys) => keys.Length > 1 && keys.Any(key => target.SlotOf(key) != target.SlotOf(keys[0]));

    private void EvictIdleCopies()
    {
        foreach (SourceKey[] idle in _copies.Except(_neededByBatch).Chunk(KeysPerRead))
            scratch.Run(idle.Select(static key => key.Command("DEL")));
        _copies.IntersectWith(_neededByBatch);
        _keptBytes = UsedBytes;
    }

    private void RouteWithoutKeys(SourceCommand write)
    {
        DropCopies();
        if (write.Name.Split('.')[0] is "FT" or "_FT") target.Add(0, write);
        else target.AddToAll(write);
    }

    private void RouteWhole(SourceCommand write, SourceKey[] keys)
    {
        target.Add(target.SlotOf(keys[0]), write);
        if (_copies.Count == 0) return;
        // Only the cluster knows how the modules of the source differ, and which series a sample is compacted into.
        if (!write.Name.Contains('.') && Array.TrueForAll(keys, _copies.Contains)) _forCopies.Add(write);
        else _forCopies.AddRange(keys.Where(_copies.Remove).Select(static key => key.Command("UNLINK")));
    }

    private void RouteResult(SourceCommand write, SourceKey[] keys)
    {
        Copy(keys);
        if (write.Name == "SORT") Copy(KeysOfPatterns(write));
        Reply reply = RunOnCopies(write)[0];
        if (write.Name == "LMOVE")
        {
            if (reply.IsNull) return;
            target.Add(keys[0].Command($"{write.Keyword(3)[0]}POP"));
            target.Add(keys[1].Command($"{write.Keyword(4)[0]}PUSH", reply.Bytes));
            return;
        }

        foreach ((SourceKey key, Reply described) in keys.Zip(scratch.Call("COMMAND GETKEYSANDFLAGS", write.Arguments).Elements))
        {
            if (described.Elements[1].Elements.Any(static flag => flag.Text == "RO")) continue;
            List<Reply> value = RunOnCopies(DumpedValue.Questions(key));
            target.Add(new DumpedValue(value[0], value[1]).WriteTo(key));
        }
    }

    // BY and GET of SORT name a key for each element: "prefix*suffix", or "prefix*suffix->field".
    private IEnumerable<SourceKey> KeysOfPatterns(SourceCommand sort)
    {
        IReadOnlyList<Reply> elements = RunOnCopies(sort.KeyAt(1).Command("SORT", SourceCommand.Words("BY nosort")))[0].Elements;
        foreach (byte[] pattern in sort.Arguments.Where((_, i) => i > 2 && sort.Keyword(i - 1) is "BY" or "GET"))
        {
            int star = Array.IndexOf(pattern, (byte)'*');
            if (star < 0) continue;
            byte[] suffix = pattern[(star + 1)..];
            if (suffix.AsSpan().IndexOf("->"u8) is >= 0 and var arrow && arrow + 2 < suffix.Length) suffix = suffix[..arrow];
            foreach (Reply element in elements) yield return new(sort.Database, [.. pattern[..star], .. element.Bytes, .. suffix]);
        }
    }

    private void Copy(IEnumerable<SourceKey> keys)
    {
        SourceKey[] needed = [.. keys];
        _neededByBatch.UnionWith(needed);
        foreach (SourceKey[] missing in needed.Where(_copies.Add).Chunk(KeysPerRead))
            RunOnCopies([.. target.Read(missing).Zip(missing, static (value, key) => value.WriteTo(key))]);
    }

    // Returns the replies to these commands, which follow the queued writes.
    private List<Reply> RunOnCopies(params SourceCommand[] commands)
    {
        List<Reply> replies = scratch.Run([.. _forCopies, .. commands])[_forCopies.Count..];
        _forCopies.Clear();
        return replies;
    }
}
